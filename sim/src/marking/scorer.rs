//! The modelled task: a choice among ten options, of which option 0 is the right one.

use ganglion_subnet::Response;
use ganglion_types::{Digest, Hotkey, Payload, splitmix};

use super::Scorer;
use crate::random::Random;

/// Standard deviation of a judge's noise, in millionths.
const NOISE: i64 = 100_000;

/// A task is four bytes, from which its difficulty and the quality of each option follow.
#[derive(Clone, Copy, Debug)]
pub(super) struct Task([u8; 4]);

impl Task {
    pub(super) fn draw(seed: &Digest, count: u32) -> Vec<Self> {
        let mut reader = blake3::Hasher::new().update(seed.as_bytes()).finalize_xof();
        let next = |_| {
            let mut bytes = [0; 4];
            reader.fill(&mut bytes);
            Self(bytes)
        };
        (0..count).map(next).collect()
    }

    pub(super) fn of(input: &Payload) -> Option<Self> {
        let Payload::Inline(bytes) = input else { return None };
        bytes.as_slice().try_into().ok().map(Self)
    }

    pub(super) fn payload(&self) -> Payload {
        Payload::Inline(self.0.to_vec())
    }

    /// Draws a miner's answer, which is correct with probability `skill` minus the task's
    /// difficulty, in thousandths. Half of all mistakes pick option 1, so the majority is wrong on
    /// hard tasks.
    pub(super) fn answer(self, skill: u64, random: &mut Random) -> Payload {
        let difficulty = u64::from(self.0[0]).pow(2) * 600 / (255 * 255);
        let option = if random.permille(skill.saturating_sub(difficulty)) {
            0
        } else if random.permille(500) {
            1
        } else {
            random.between(2, 9) as u8
        };
        Payload::Inline(vec![option])
    }

    /// Returns an option's true quality in millionths: 0.7 if it is correct and 0.4 otherwise, ±
    /// 0.25.
    fn quality(self, option: u8) -> i64 {
        let mut state = u64::from(u32::from_be_bytes(self.0)) << 8 | u64::from(option);
        let spread = (splitmix::next(&mut state) % 500_001) as i64 - 250_000;
        spread + if option == 0 { 700_000 } else { 400_000 }
    }
}

/// One validator's scorer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Judge {
    scorer: Scorer,
    /// The standard deviation of the judge's noise. It and `bias`, a constant offset, are in
    /// millionths.
    noise: i64,
    bias: i64,
}

impl Judge {
    /// Draws a judge whose noise is within 10 % of [`NOISE`] and whose bias is within ± 0.04.
    pub(super) fn new(scorer: Scorer, random: &mut Random) -> Self {
        let noise = NOISE * random.between(900, 1_100) as i64 / 1_000;
        Self { scorer, noise, bias: random.between(0, 80_000) as i64 - 40_000 }
    }

    /// Sets the noise to the maximum that [`Self::new`] can draw.
    pub(super) const fn noisiest(self) -> Self {
        Self { noise: NOISE * 11 / 10, ..self }
    }

    pub(super) const fn without_noise(self) -> Self {
        Self { noise: 0, bias: 0, ..self }
    }

    /// Scores the answers to the tasks at `positions`.
    pub(super) fn score(
        self,
        (tasks, positions): (&[Task], &[usize]),
        responses: &[Response],
        random: &mut Random,
    ) -> Vec<(Hotkey, Vec<Option<i64>>)> {
        let each = |response: &Response| {
            let mut scores = vec![None; tasks.len()];
            for at in positions {
                if let Payload::Inline(option) = &response.outputs[*at] {
                    scores[*at] =
                        option.first().map(|option| self.judge(tasks[*at], *option, random));
                }
            }
            (response.hotkey, scores)
        };
        responses.iter().map(each).collect()
    }

    fn judge(self, task: Task, option: u8, random: &mut Random) -> i64 {
        if self.scorer == Scorer::Exact {
            return if option == 0 { 1_000_000 } else { 0 };
        }
        // Three uniform draws from -1 to 1 add up to a bell curve with variance 1.
        let bell: i64 = (0..3).map(|_| random.between(0, 2_000) as i64 - 1_000).sum();
        (task.quality(option) + self.bias + self.noise * bell / 1_000).clamp(0, 1_000_000)
    }
}
