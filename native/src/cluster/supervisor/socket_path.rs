//! The path of a cluster's control socket, shortened where a socket's address cannot hold it.

use std::{
    fs::{File, Permissions},
    io,
    os::{
        fd::AsRawFd,
        unix::fs::{PermissionsExt, symlink},
    },
    path::{Path, PathBuf},
};

use tempfile::TempDir;

use crate::base::failure::{Outcome, While};

const NAME: &str = "control.sock";
/// The longest path that is used as it is. An address holds 104 bytes on macOS, and 108 on Linux.
const MAX_BYTES: usize = 99;
const DESCRIPTORS: &str = "/proc/self/fd";

/// A path to a control socket, which is valid until this value is dropped.
pub(super) struct SocketPath {
    pub(super) path: PathBuf,
    _descriptor: Option<File>,
    _link_dir: Option<TempDir>,
}

impl SocketPath {
    /// Returns a path to the socket in the cluster directory `dir`.
    pub(super) fn of(dir: &Path) -> Outcome<Self> {
        let path = dir.join(NAME);
        if path.as_os_str().len() <= MAX_BYTES {
            return Ok(Self { path, _descriptor: None, _link_dir: None });
        }

        // A descriptor comes first, because a container may have no writable /tmp.
        if Path::new(DESCRIPTORS).is_dir() {
            Self::through_descriptor(dir).doing(|| format!("cannot use the directory {}", dir.display()))
        } else {
            Self::through_link(dir)
                .doing(|| format!("{} is too long for a socket, and a link from /tmp failed", path.display()))
                .map_err(|failure| failure.next("Choose a --dir of at most 86 bytes."))
        }
    }

    fn through_descriptor(dir: &Path) -> io::Result<Self> {
        let descriptor = File::open(dir)?;
        let path = format!("{DESCRIPTORS}/{}/{NAME}", descriptor.as_raw_fd()).into();
        Ok(Self { path, _descriptor: Some(descriptor), _link_dir: None })
    }

    fn through_link(dir: &Path) -> io::Result<Self> {
        // `TMPDIR` may itself be too long. The directory is private, so that no other user can redirect the link.
        let private = Permissions::from_mode(0o700);
        let link_dir = tempfile::Builder::new().prefix("kafka-lab-link-").permissions(private).tempdir_in("/tmp")?;

        let link = link_dir.path().join("cluster");
        symlink(dir.canonicalize()?, &link)?;
        Ok(Self { path: link.join(NAME), _descriptor: None, _link_dir: Some(link_dir) })
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::{UnixListener, UnixStream};

    use super::*;

    #[test]
    fn a_socket_in_a_long_directory_outlives_its_link() {
        let dir = TempDir::with_prefix("long".repeat(30)).unwrap();
        let socket = SocketPath::through_link(dir.path()).unwrap();
        let _listener = UnixListener::bind(&socket.path).unwrap();

        let linked = socket.path.clone();
        drop(socket);
        assert!(!linked.exists() && dir.path().join(NAME).exists());

        for socket in [SocketPath::of(dir.path()).unwrap(), SocketPath::through_link(dir.path()).unwrap()] {
            UnixStream::connect(&socket.path).unwrap();
        }
    }
}
