//! Share sessions: the partitions that a member fetches from this broker, and the epoch of its next request (KIP-932;
//! `ShareSessionCache`, `SharePartitionManager.newContext`). A session ends with its connection.

use lab_common::{
    id::ConnId,
    sorted::{SortedMap, SortedSet},
};
use lab_protocol::wire::{error::ErrorCode, share_fetch::FINAL_EPOCH};

use crate::replica::PartitionKey;

/// A group ID and a member ID.
pub(crate) type SessionKey = (String, String);

#[derive(Clone, Debug, Default)]
pub(crate) struct ShareSessions {
    sessions: SortedMap<SessionKey, ShareSession>,
    by_conn: SortedSet<(ConnId, SessionKey)>,
}

#[derive(Clone, Debug)]
pub(crate) struct ShareSession {
    conn: ConnId,
    next_epoch: i32,
    /// The session's partitions, each with whether the next response must list it even if it has no records.
    pub partitions: SortedMap<PartitionKey, bool>,
}

impl ShareSessions {
    /// Starts a session, replacing the member's previous one. The member keeps its acquired records.
    pub(crate) fn open(
        &mut self,
        key: &SessionKey,
        conn: ConnId,
        max_sessions: usize,
    ) -> Result<&mut ShareSession, ErrorCode> {
        self.close(key);
        if self.sessions.len() >= max_sessions {
            return Err(ErrorCode::ShareSessionLimitReached);
        }
        self.by_conn.insert((conn, key.clone()));
        Ok(self.sessions.entry(key.clone()).or_insert(ShareSession {
            conn,
            next_epoch: 1,
            partitions: SortedMap::new(),
        }))
    }

    /// Checks the epoch of a request in an existing session, and advances it.
    pub(crate) fn advance(&mut self, key: &SessionKey, epoch: i32) -> Result<&mut ShareSession, ErrorCode> {
        let session = self.sessions.get_mut(key).ok_or(ErrorCode::ShareSessionNotFound)?;
        if epoch == session.next_epoch {
            session.next_epoch = epoch.checked_add(1).unwrap_or(1);
        } else if epoch != FINAL_EPOCH {
            return Err(ErrorCode::InvalidShareSessionEpoch);
        }
        Ok(session)
    }

    pub(crate) fn get_mut(&mut self, key: &SessionKey) -> Option<&mut ShareSession> {
        self.sessions.get_mut(key)
    }

    pub(crate) fn close(&mut self, key: &SessionKey) {
        if let Some(session) = self.sessions.remove(key) {
            self.by_conn.remove(&(session.conn, key.clone()));
        }
    }

    /// Ends the sessions that were opened on `conn`, and returns their keys.
    pub(crate) fn close_connection(&mut self, conn: ConnId) -> Vec<SessionKey> {
        let listed = self.by_conn.range((conn, SessionKey::default())..).take_while(|(other, _)| *other == conn);
        let keys: Vec<SessionKey> = listed.map(|(_, key)| key.clone()).collect();
        for key in &keys {
            self.close(key);
        }
        keys
    }

    pub(crate) fn has_group(&self, group: &str) -> bool {
        self.sessions.range((group.to_owned(), String::new())..).next().is_some_and(|((first, _), _)| first == group)
    }
}
