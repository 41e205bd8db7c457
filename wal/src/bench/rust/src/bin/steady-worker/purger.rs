//! Frees raft-engine's old files on another thread.
use raft_engine::Engine;
use std::sync::mpsc::{channel, sync_channel, Receiver, SyncSender};
use std::sync::Arc;

pub struct Purger {
    wake: SyncSender<()>,
    requests: Receiver<u64>,
}

impl Purger {
    pub fn start(log: Arc<Engine>) -> Purger {
        let (wake, woken) = sync_channel(1);
        let (request, requests) = channel();
        std::thread::spawn(move || {
            for () in woken {
                for region in log.purge_expired_files().unwrap() {
                    request.send(region).unwrap();
                }
            }
        });
        Purger { wake, requests }
    }

    /// Asks for a purge, unless one is already waiting.
    pub fn wake(&self) {
        let _ = self.wake.try_send(());
    }

    /// Takes the groups that raft-engine asks its host to compact.
    pub fn requests(&self) -> impl Iterator<Item = usize> + '_ {
        self.requests.try_iter().map(|region| region as usize - 1)
    }
}
