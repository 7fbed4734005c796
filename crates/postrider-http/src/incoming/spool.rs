//! Keeps bodies while they arrive and wait: in memory while the process has room, then in
//! temporary files.
//!
//! A body is charged for the bytes that have arrived, not for those that it announces, so a sender
//! that stalls keeps nobody waiting. Only if no file can be written does a body wait, unread, for
//! one of a few permits to stay in memory.

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, Write as _};
use std::path::PathBuf;
use std::sync::{Arc, Once};

use axum::body::Bytes;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::task::spawn_blocking;
use uuid::Uuid;

use super::buffer;

/// The size up to which a body needs no room, because the connections are limited.
pub(super) const SMALL_BYTES_MAX: usize = 256 << 10;

/// The room of the process, which its listeners share.
static ROOM: Room = Room::new(16 << 10, 4 << 20, std::env::temp_dir);

struct Room {
    memory_kib: Semaphore,
    disk_kib: Semaphore,
    /// Each permit lets one body of any size stay in memory, when no file can be written.
    last_resorts: Semaphore,
    directory: fn() -> PathBuf,
}

impl Room {
    const fn new(memory_kib: usize, disk_kib: usize, directory: fn() -> PathBuf) -> Self {
        Self {
            memory_kib: Semaphore::const_new(memory_kib),
            disk_kib: Semaphore::const_new(disk_kib),
            last_resorts: Semaphore::const_new(2),
            directory,
        }
    }
}

enum Storage {
    Memory(Vec<u8>),
    File(Arc<File>),
    LastResort(Vec<u8>),
}

/// One body, as far as it has arrived.
pub(super) struct Spool {
    room: &'static Room,
    storage: Storage,
    /// The permits that the body has taken from the room for its storage.
    share: Option<SemaphorePermit<'static>>,
    length: usize,
}

impl Spool {
    pub(super) fn new() -> Self {
        Self::within(&ROOM)
    }

    fn within(room: &'static Room) -> Self {
        Self { room, storage: Storage::Memory(Vec::new()), share: None, length: 0 }
    }

    pub(super) fn len(&self) -> usize {
        self.length
    }

    /// Appends a chunk. Fails only if a file cannot be read back.
    pub(super) async fn push(&mut self, chunk: Bytes) -> io::Result<()> {
        let length = self.length + chunk.len();
        let needs_file = match self.storage {
            Storage::Memory(_) => {
                length > SMALL_BYTES_MAX && !grow(&mut self.share, &self.room.memory_kib, length)
            }
            Storage::File(_) => true,
            Storage::LastResort(_) => false,
        };

        if needs_file && let Err(error) = self.write(chunk.clone()).await {
            warn_once(&error);
            self.take_last_resort().await?;
        }
        if let Storage::Memory(bytes) | Storage::LastResort(bytes) = &mut self.storage {
            if length > bytes.capacity() {
                *bytes = copy(bytes, 2 * length);
            }
            bytes.extend_from_slice(&chunk);
        }
        self.length = length;
        Ok(())
    }

    /// Returns a copy of the body. Blocks unless the body is small.
    pub(super) fn read(&self) -> io::Result<Vec<u8>> {
        match &self.storage {
            Storage::Memory(bytes) | Storage::LastResort(bytes) => Ok(copy(bytes, self.length)),
            Storage::File(file) => read_start(file, self.length),
        }
    }

    /// Appends a chunk to the body's file, and first moves the body there if need be.
    async fn write(&mut self, chunk: Bytes) -> io::Result<()> {
        let room = self.room;
        let length = self.length + chunk.len();
        let full = || io::Error::other("the temporary files have reached their limit");

        let file = match &self.storage {
            Storage::File(file) => {
                grow(&mut self.share, &room.disk_kib, length).then_some(()).ok_or_else(full)?;
                Arc::clone(file)
            }
            Storage::Memory(bytes) | Storage::LastResort(bytes) => {
                let mut share = None;
                grow(&mut share, &room.disk_kib, length).then_some(()).ok_or_else(full)?;

                let so_far = copy(bytes, self.length);
                let file = spawn_blocking(move || temporary_file(room, &so_far)).await??;
                let file = Arc::new(file);
                self.storage = Storage::File(Arc::clone(&file));
                self.share = share;
                file
            }
        };
        spawn_blocking(move || (&*file).write_all(&chunk)).await?
    }

    async fn take_last_resort(&mut self) -> io::Result<()> {
        let permit = self.room.last_resorts.acquire().await.map_err(io::Error::other)?;
        let bytes = match &mut self.storage {
            Storage::Memory(bytes) | Storage::LastResort(bytes) => std::mem::take(bytes),
            Storage::File(file) => {
                let file = Arc::clone(file);
                let length = self.length;
                spawn_blocking(move || read_start(&file, length)).await??
            }
        };

        self.storage = Storage::LastResort(bytes);
        self.share = Some(permit);
        Ok(())
    }
}

/// Extends a share to `length` bytes, if that much is free.
fn grow(
    share: &mut Option<SemaphorePermit<'static>>,
    free_kib: &'static Semaphore,
    length: usize,
) -> bool {
    let taken_kib = share.as_ref().map_or(0, SemaphorePermit::num_permits);
    let missing = u32::try_from(length.div_ceil(1024) - taken_kib).unwrap_or(u32::MAX);
    let Ok(more) = free_kib.try_acquire_many(missing) else { return false };

    match share {
        Some(share) => share.merge(more),
        None => *share = Some(more),
    }
    true
}

/// Creates a file without a name, which is gone once it is closed, even by a crash.
fn temporary_file(room: &Room, content: &[u8]) -> io::Result<File> {
    let path = (room.directory)().join(format!("postrider-body-{}", Uuid::new_v4()));
    let mut file = postrider_system::create_private_file(&path)?;
    fs::remove_file(&path)?;
    file.write_all(content)?;
    Ok(file)
}

fn copy(bytes: &[u8], bytes_max: usize) -> Vec<u8> {
    let mut copy = buffer::for_up_to(bytes_max);
    copy.extend_from_slice(bytes);
    copy
}

fn read_start(mut file: &File, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = buffer::for_up_to(length);
    file.rewind()?;
    let read = file.take(length as u64).read_to_end(&mut bytes)?;
    if read < length { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(bytes) }
}

/// Warns only once, because strangers can cause the error as often as they like.
fn warn_once(error: &io::Error) {
    static WARNED: Once = Once::new();
    WARNED.call_once(|| {
        tracing::warn!(
            %error,
            "large webhooks wait for each other; set {} to a writable directory with free space",
            postrider_system::TEMPORARY_VARIABLE
        );
    });
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const CHUNK: usize = 200 << 10;

    fn chunks(count: u8) -> impl Iterator<Item = Vec<u8>> {
        (0..count).map(|index| vec![index; CHUNK])
    }

    async fn filled(room: &'static Room, count: u8) -> Spool {
        let mut spool = Spool::within(room);
        for chunk in chunks(count) {
            spool.push(chunk.into()).await.unwrap();
        }
        assert!(spool.read().unwrap() == Vec::from_iter(chunks(count)).concat());
        spool
    }

    #[tokio::test]
    async fn a_body_moves_on_when_its_storage_is_full_and_gives_all_room_back() {
        static ROOM: Room = Room::new(600, 1400, std::env::temp_dir);
        let free = || {
            [&ROOM.memory_kib, &ROOM.disk_kib, &ROOM.last_resorts].map(Semaphore::available_permits)
        };

        let outgrew_memory = filled(&ROOM, 4).await;
        assert_eq!(free(), [600, 600, 2]);
        let in_memory = filled(&ROOM, 3).await;
        let small = filled(&ROOM, 1).await;
        assert_eq!(free(), [0, 600, 2]);
        let outgrew_disk = filled(&ROOM, 4).await;
        assert_eq!(free(), [0, 600, 1]);

        drop((outgrew_memory, in_memory, small, outgrew_disk));
        assert_eq!(free(), [600, 1400, 2]);
    }

    #[tokio::test(start_paused = true)]
    async fn without_a_writable_directory_large_bodies_wait_instead_of_failing() {
        static ROOM: Room = Room::new(0, 10_000, || std::env::temp_dir().join("postrider-none"));
        let first = filled(&ROOM, 2).await;
        let _second = filled(&ROOM, 2).await;

        let mut third = Box::pin(filled(&ROOM, 2));
        assert!(tokio::time::timeout(Duration::from_secs(1), &mut third).await.is_err());
        filled(&ROOM, 1).await;

        drop(first);
        third.await;
    }
}
