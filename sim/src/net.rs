//! The simulated network, which decides whether and when a message arrives.

use crate::plan::{EPOCH_MS, Weather};
use crate::random::Random;

/// Blocks messages from one set of nodes to another until a given time. Both sets are bit masks.
#[derive(Clone, Copy, Debug)]
struct Partition {
    from: u64,
    to: u64,
    until: u64,
}

/// The current loss, delay and partitions of the network.
#[derive(Clone, Debug)]
pub(crate) struct Net {
    weather: Weather,
    partitions: Vec<Partition>,
}

const fn bit(node: usize) -> u64 {
    1 << (node % 64)
}

impl Net {
    pub(crate) const fn new(weather: Weather) -> Self {
        Self { weather, partitions: Vec::new() }
    }

    /// Partitions `side` from all other nodes: in both directions if `both`, else only for its
    /// outgoing messages.
    pub(crate) fn isolate(&mut self, side: u64, both: bool, until: u64) {
        self.partitions.push(Partition { from: side, to: !side, until });
        if both {
            self.partitions.push(Partition { from: !side, to: side, until });
        }
    }

    /// Blocks messages from the nodes in `from` to those in `to`.
    pub(crate) fn block(&mut self, from: u64, to: u64, until: u64) {
        self.partitions.push(Partition { from, to, until });
    }

    /// Partitions two sets of nodes from each other. All other nodes still reach both.
    pub(crate) fn between(&mut self, first: u64, second: u64, until: u64) {
        self.partitions.push(Partition { from: first, to: second, until });
        self.partitions.push(Partition { from: second, to: first, until });
    }

    /// Removes all partitions, loss, replay and extra delay.
    pub(crate) fn heal(&mut self) {
        self.partitions.clear();
        self.weather = Weather::FAIR;
    }

    pub(crate) fn passes(&mut self, from: usize, to: usize, now: u64) -> bool {
        self.partitions.retain(|partition| partition.until > now);
        !self
            .partitions
            .iter()
            .any(|partition| partition.from & bit(from) != 0 && partition.to & bit(to) != 0)
    }

    /// Draws the delays of a message and of its duplicate, in milliseconds. `None` means no
    /// delivery.
    pub(crate) fn draw_delays(
        &mut self,
        from: usize,
        to: usize,
        now: u64,
        random: &mut Random,
    ) -> [Option<u64>; 2] {
        if !self.passes(from, to, now) || random.permille(self.weather.loss) {
            return [None, None];
        }
        let first = self.delay(random);
        let again = random.permille(self.weather.replay);
        let again = again.then(|| random.between(EPOCH_MS / 10, 3 * EPOCH_MS / 2));
        [Some(first), again]
    }

    fn delay(&self, random: &mut Random) -> u64 {
        let (low, high) = self.weather.delay;
        let high = if random.permille(self.weather.late) { EPOCH_MS / 2 } else { high };
        random.between(low, high)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_block_their_direction_until_they_end() {
        let mut net = Net::new(Weather::FAIR);
        net.isolate(0b01, false, 100);
        assert!(!net.passes(0, 1, 99));
        assert!(net.passes(1, 0, 99));
        assert!(net.passes(0, 1, 100));
        net.between(0b001, 0b010, 300);
        assert!(!net.passes(0, 1, 200) && !net.passes(1, 0, 200) && net.passes(0, 2, 200));
        net.heal();
        assert!(net.passes(0, 1, 200));
    }
}
