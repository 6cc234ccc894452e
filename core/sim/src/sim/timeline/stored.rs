//! The branches of a timeline as plain data, so that they outlast a reload of the page.

use std::rc::Rc;

use lab_runtime::machine::Time;
use serde::{Deserialize, Serialize};

use super::{Branch, Scenario, Session, Timeline, World};

#[derive(Serialize, Deserialize)]
pub struct StoredBranches {
    current: usize,
    branches: Vec<StoredBranch>,
}

#[derive(Serialize, Deserialize)]
struct StoredBranch {
    parent: Option<(usize, Time)>,
    seen: u64,
    setting: Option<String>,
    /// The link of the branch's session, with the cursor at its head.
    link: String,
}

impl Timeline {
    pub fn stored_branches(&self) -> StoredBranches {
        let store = |(branch, keyframes): (&Branch, &Vec<Rc<World>>)| {
            let scenario = keyframes[0].scenario().name.clone();
            let session =
                Session { scenario, seed: self.world.seed(), actions: branch.actions.clone(), cursor: branch.head };
            let Branch { parent, seen, setting, .. } = branch.clone();
            StoredBranch { parent, seen, setting, link: session.to_link() }
        };
        StoredBranches {
            current: self.current,
            branches: self.branches.iter().zip(&self.keyframes).map(store).collect(),
        }
    }

    /// Makes this timeline's only branch the current one of `stored`, and adds the others. None of them is simulated
    /// until it is needed. Does nothing if `stored` is not valid.
    pub fn restore_branches(&mut self, stored: &StoredBranches) {
        let open = |(index, it): (usize, &StoredBranch)| {
            let session = Session::from_link(&it.link).ok().filter(|_| it.parent.is_none_or(|(of, _)| of < index))?;
            let world = World::new(Scenario::parse(&session.scenario).ok()?, session.seed);
            let Session { actions, cursor: head, .. } = session;
            Some((Branch { parent: it.parent, seen: it.seen, actions, head, setting: it.setting.clone() }, world))
        };
        let Some(opened) = stored.branches.iter().enumerate().map(open).collect::<Option<Vec<_>>>() else { return };
        if self.branches.len() != 1 || stored.current >= opened.len() {
            return;
        }

        for (index, (branch, world)) in opened.into_iter().enumerate() {
            if index == stored.current {
                let own = &mut self.branches[index];
                *own = Branch { actions: std::mem::take(&mut own.actions), head: own.head, ..branch };
            } else {
                self.branches.insert(index, branch);
                self.memories.insert(index, world.retained_history());
                self.keyframes.insert(index, vec![Rc::new(world)]);
            }
        }
        self.current = stored.current;
    }
}
