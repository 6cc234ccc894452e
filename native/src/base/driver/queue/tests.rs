//! Sends frames with file slices over a loopback socket.

use lab_storage::disk::Disk;
use tokio::net::TcpListener;

use super::*;
use crate::base::disk::FileDisk;

struct Bench {
    _dir: tempfile::TempDir,
    disk: FileDisk,
    slices: Vec<FileSlice>,
    queue: Queue,
    frame: Vec<u8>,
    sender: TcpStream,
    receiver: TcpStream,
}

impl Bench {
    /// Queues one frame with a header and a slice of another file for each of `lengths`.
    async fn new(lengths: &[u32]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let mut disk = FileDisk::new(dir.path()).unwrap();
        let mut slices = Vec::new();
        let mut parts = Vec::new();
        let mut body = Vec::new();
        for (number, &len) in lengths.iter().enumerate() {
            let content: Vec<u8> = (number..).take(len as usize).map(|at| (at % 251) as u8).collect();
            let file = disk.open(&number.to_string()).unwrap();
            disk.append(file, &[b"before", &content, b"after"]).unwrap();
            let slice = FileSlice { file, generation: disk.generation(file), position: 6, len };
            slices.push(slice);
            parts.extend([Part::Bytes("header".into()), Part::File(slice)]);
            body.extend(b"header");
            body.extend(content);
        }

        let mut queue = Queue::default();
        queue.push_frame(&disk, body.len(), parts);
        let frame = [&(body.len() as u32).to_be_bytes()[..], &body].concat();

        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let sender = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let receiver = listener.accept().await.unwrap().0;
        Self { _dir: dir, disk, slices, queue, frame, sender, receiver }
    }

    /// Sends until at least `len` bytes have arrived, and returns them.
    async fn transfer(&mut self, len: usize) -> io::Result<Vec<u8>> {
        let mut received = Vec::new();
        while received.len() < len {
            self.queue.check_lent(&self.disk)?;
            if let Front::Cold(slice) = self.queue.front() {
                let bytes = self.disk.read_at(slice.file, slice.position, slice.len as usize).unwrap();
                self.queue.supply(&self.disk, bytes)?;
            }
            self.sender.writable().await?;
            let end = match self.queue.write(&self.disk, &self.sender, None) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => continue,
                written => received.len() + written?,
            };

            // This also sends a header that waits for its records.
            self.sender.set_nodelay(true)?;
            received.reserve(end);
            while received.len() < end {
                self.receiver.readable().await?;
                let _ = self.receiver.try_read_buf(&mut received);
            }
        }
        Ok(received)
    }

    fn make_cold(&mut self) {
        for piece in &mut self.queue.pieces {
            if let Piece::File(_, route) = piece {
                *route = Route::Worker;
            }
        }
    }

    fn rewrite(&mut self, number: usize) {
        let FileSlice { file, len, .. } = self.slices[number];
        self.disk.truncate(file, 7).unwrap();
        self.disk.append(file, &[&vec![0xff; len as usize]]).unwrap();
    }
}

#[tokio::test]
async fn waiting_slices_hold_no_memory_or_files_and_arrive_intact() {
    let lengths = [&[0, 1, 1_100_000][..], &[COPY_MAX; 9], &[COPY_MAX + 1; 6], &[100; 30]].concat();
    for is_cold in [false, true] {
        let mut bench = Bench::new(&lengths).await;
        assert_eq!(bench.queue.in_memory(), "header".len() * lengths.len());
        for slice in &bench.slices {
            assert_eq!(Arc::strong_count(&bench.disk.pin(slice).unwrap()), 2, "only the disk and this test hold it");
        }

        if is_cold {
            bench.make_cold();
        }
        assert!(bench.transfer(bench.frame.len()).await.unwrap() == bench.frame);
        assert!(bench.queue.is_empty() && bench.queue.in_memory() == 0);
    }
}

#[tokio::test]
async fn a_frame_stays_incomplete_if_a_file_is_rewritten() {
    for len in [100, COPY_MAX + 1] {
        let mut bench = Bench::new(&[len, len]).await;
        bench.rewrite(1);
        assert!(bench.transfer(bench.frame.len()).await.is_err());

        let mut bench = Bench::new(&[len, len]).await;
        bench.disk.close(bench.slices[1].file);
        bench.slices[1].file = bench.disk.open("1").unwrap();
        bench.rewrite(1);
        assert!(bench.transfer(bench.frame.len()).await.is_err());
    }
}

#[tokio::test]
async fn a_removed_file_is_sent_and_then_released() {
    for len in [100, COPY_MAX + 1] {
        let mut bench = Bench::new(&[len, len]).await;
        let descriptor = Arc::downgrade(&bench.disk.pin(&bench.slices[1]).unwrap());
        bench.disk.close(bench.slices[1].file);
        bench.disk.remove("1").unwrap();

        assert!(bench.transfer(bench.frame.len()).await.unwrap() == bench.frame);
        assert_eq!(descriptor.strong_count(), 0);
    }
}

#[tokio::test]
async fn the_read_of_a_worker_is_discarded_if_the_file_was_rewritten() {
    let mut bench = Bench::new(&[100]).await;
    bench.make_cold();
    bench.transfer(1).await.unwrap();
    bench.rewrite(0);
    assert!(bench.queue.supply(&bench.disk, vec![0xff; 100].into()).is_err());
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn a_frame_stays_incomplete_if_pages_in_the_socket_are_rewritten() {
    let mut bench = Bench::new(&[COPY_MAX + 1, 100]).await;
    bench.transfer(4 + "header".len() + COPY_MAX as usize + 1).await.unwrap();
    bench.rewrite(0);
    assert!(bench.transfer(1).await.is_err());
}

#[cfg(target_os = "linux")]
#[tokio::test]
async fn slices_are_copied_if_sendfile_is_rejected() {
    use rustix::{fs::OFlags, io::Errno};

    let mut bench = Bench::new(&[COPY_MAX + 1, 100, 1_100_000]).await;
    // A socket with this flag makes `sendfile` fail as it does on a file system without support for it.
    rustix::fs::fcntl_setfl(&bench.sender, OFlags::APPEND | OFlags::NONBLOCK).unwrap();
    let file = bench.disk.pin(&bench.slices[0]).unwrap();
    assert_eq!(rustix::fs::sendfile(&bench.sender, &file, Some(&mut 0), 1), Err(Errno::INVAL));

    assert!(bench.transfer(bench.frame.len()).await.unwrap() == bench.frame);
}
