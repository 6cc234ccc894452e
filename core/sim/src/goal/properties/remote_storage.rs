//! The properties of the object store that holds the remote tier.

use lab_runtime::view::RemoteStorageFault;

use super::{Kind, Property};
use crate::goal::{Value, paths::Object};

properties! { call;
    Cluster: Object::Cluster(view) => {
        "remote_storage" is RemoteStorage: view.remote_storage.as_deref().map(Object::RemoteStorage),
    }
    RemoteStorage: Object::RemoteStorage(store) => {
        "available": matches!(store.fault, RemoteStorageFault::None | RemoteStorageFault::Slow { .. }),
        "objects": store.objects,
        "bytes": store.bytes,
        "uploads": store.puts,
        "reads": store.gets,
        "bytes_read": store.bytes_read,
        "deletes": store.deletes,
        "failures": store.failures,
    }
}
