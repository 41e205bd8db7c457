//! Makes the same decisions as SteadyLoad.java, which describes the load.

pub const WRITES_PER_PERIOD: usize = 5460;
const ENTRIES_PER_WRITE: usize = 48;
const RELEASE_THRESHOLD: u64 = 50;
const REQUESTED_RELEASE_THRESHOLD: u64 = 16;
const MAX_IDLE_ENTRIES: u64 = 8;

pub struct Append {
    pub group: usize,
    pub first: u64,
    pub count: u64,
}

#[derive(Clone, Copy)]
pub struct Release {
    pub group: usize,
    pub index: u64,
}

#[derive(Clone, Default)]
struct Group {
    last: u64,
    committed: u64,
    released: u64,
    drawn_entries: u64,
}

pub struct Load {
    pool: Vec<u8>,
    groups: Vec<Group>,
    seed: u64,
    writes: usize,
    visits: usize,
}

impl Load {
    pub fn new(groups: usize) -> Load {
        let mut load = Load { pool: Vec::new(), groups: vec![Group::default(); groups], seed: 1, writes: 0, visits: 0 };
        load.pool = (0..2 << 20).map(|_| load.random() as u8).collect();
        load
    }

    pub fn groups(&self) -> usize {
        self.groups.len()
    }

    pub fn active_groups(&self) -> usize {
        self.groups() - self.groups() / 10
    }

    pub fn writes(&self) -> usize {
        self.writes
    }

    pub fn first_index(&self, group: usize) -> u64 {
        self.groups[group].released + 1
    }

    pub fn last_index(&self, group: usize) -> u64 {
        self.groups[group].last
    }

    pub fn first_append(&mut self, group: usize) -> Append {
        let count = 1 + self.random() % if group < self.active_groups() { RELEASE_THRESHOLD } else { MAX_IDLE_ENTRIES };
        self.append(group, count)
    }

    pub fn next_appends(&mut self) -> Vec<Append> {
        self.writes += 1;
        let mut drawn = [0; ENTRIES_PER_WRITE];
        for group in &mut drawn {
            *group = (self.active_groups() as f64 + 1.0).powf(self.random() as f64 / (1u64 << 32) as f64) as usize - 1;
            self.groups[*group].drawn_entries += 1;
        }
        let mut appends = Vec::with_capacity(ENTRIES_PER_WRITE);
        for group in drawn {
            let count = std::mem::take(&mut self.groups[group].drawn_entries);
            if count > 0 {
                appends.push(self.append(group, count));
            }
        }
        appends
    }

    fn append(&mut self, group: usize, count: u64) -> Append {
        let state = &mut self.groups[group];
        state.committed = state.last;
        state.last += count;
        Append { group, first: state.committed + 1, count }
    }

    pub fn next_releases(&mut self) -> Vec<Release> {
        let mut releases = Vec::new();
        while self.visits < (self.writes + 1) * self.active_groups() / WRITES_PER_PERIOD {
            let group = self.visits * 7919 % self.active_groups();
            let state = &self.groups[group];
            if state.last - state.released >= RELEASE_THRESHOLD && state.committed > state.released {
                releases.push(self.release(group));
            }
            self.visits += 1;
        }
        releases
    }

    /// Releases a group early because a purge asks for it, unless that frees too little. Keel makes no such requests.
    pub fn requested_release(&mut self, group: usize) -> Option<Release> {
        let state = &self.groups[group];
        (state.committed - state.released >= REQUESTED_RELEASE_THRESHOLD).then(|| self.release(group))
    }

    fn release(&mut self, group: usize) -> Release {
        let state = &mut self.groups[group];
        state.released = state.committed;
        Release { group, index: state.released }
    }

    pub fn payload(&self, group: usize, index: u64) -> &[u8] {
        let start = (group * 7919 + index as usize * 104_729) & 0xfffff;
        &self.pool[start..start + 512 + start % 1025]
    }

    pub fn checksum(&self) -> u64 {
        self.groups.iter().fold(0, |sum, group| (sum * 31 + group.last) % i32::MAX as u64)
    }

    fn random(&mut self) -> u64 {
        self.seed = self.seed.wrapping_mul(6364136223846793005).wrapping_add(1);
        self.seed >> 32
    }
}
