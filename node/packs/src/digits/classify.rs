//! The built-in digit classifiers, from useless to good.
//!
//! Each trains on the training split only. They differ in method and amount of training, so their
//! ranking reflects real model quality. Training is seeded, so a restart gives the same model.

use smartcore::algorithm::neighbour::KNNAlgorithmName;
use smartcore::error::Failed;
use smartcore::linalg::basic::matrix::DenseMatrix;
use smartcore::linear::logistic_regression::{LogisticRegression, LogisticRegressionParameters};
use smartcore::metrics::distance::Distance;
use smartcore::neighbors::knn_classifier::{KNNClassifier, KNNClassifierParameters};

use super::data::{self, CLASSES, Example, INK_MAX, Image, PIXELS};
use super::draw;

/// The machine-learning library failed. With the embedded data set, this indicates a bug.
#[derive(Debug, thiserror::Error)]
#[error("the model failed")]
pub struct ModelError(#[from] Failed);

/// A trained model that maps an image to a digit.
pub trait Classifier: Send {
    /// Returns the predicted digit, 0 to 9.
    ///
    /// # Errors
    /// Fails only if the machine-learning library does.
    fn label(&self, image: &Image) -> Result<u8, ModelError>;
}

/// A classifier that always predicts the most common digit of the training split.
#[derive(Clone, Copy, Debug)]
pub struct Majority {
    label: u8,
}

impl Majority {
    /// Counts labels; a tie goes to the lower digit.
    pub fn train() -> Self {
        let mut counts = [0u32; CLASSES];
        for example in data::train() {
            counts[usize::from(example.label)] += 1;
        }
        let best = (0u8..10).rev().max_by_key(|label| counts[usize::from(*label)]);
        Self { label: best.unwrap_or(0) }
    }
}

impl Classifier for Majority {
    fn label(&self, _image: &Image) -> Result<u8, ModelError> {
        Ok(self.label)
    }
}

/// A classifier that predicts the digit whose mean image is nearest.
#[derive(Clone, Debug)]
pub struct Centroid {
    /// The mean image of each digit, with pixels in units of 1/256.
    means: Vec<[i32; PIXELS]>,
}

impl Centroid {
    /// Number of training examples. Twenty per digit are enough for a rough mean image.
    const EXAMPLES: usize = 200;

    /// Averages shifted and noisy images per digit.
    pub fn train() -> Self {
        let mut sums = vec![[0i32; PIXELS]; CLASSES];
        let mut counts = [0i32; CLASSES];
        for example in draw::augmented(&data::train()[..Self::EXAMPLES], 1, &[1; 32]) {
            let class = usize::from(example.label);
            counts[class] += 1;
            for (sum, pixel) in sums[class].iter_mut().zip(example.image) {
                *sum += i32::from(pixel) * 256;
            }
        }
        for (sum, count) in sums.iter_mut().zip(counts) {
            sum.iter_mut().for_each(|value| *value /= count.max(1));
        }
        Self { means: sums }
    }
}

impl Classifier for Centroid {
    fn label(&self, image: &Image) -> Result<u8, ModelError> {
        let mut best = (i64::MAX, 0);
        for (label, mean) in (0u8..).zip(&self.means) {
            let mut distance = 0i64;
            for (pixel, mean) in image.iter().zip(mean) {
                let gap = i64::from(i32::from(*pixel) * 256 - mean);
                distance += gap * gap;
            }
            best = best.min((distance, label));
        }
        Ok(best.1)
    }
}

type LinearModel = LogisticRegression<f32, u32, DenseMatrix<f32>, Vec<u32>>;

/// Multinomial logistic regression of `smartcore`.
#[derive(Debug)]
pub struct LogReg {
    model: LinearModel,
}

impl LogReg {
    /// Number of training examples, chosen so that a debug build trains in about a second.
    const EXAMPLES: usize = 600;
    /// L2 penalty. A strong one also makes the optimiser converge in few steps.
    const PENALTY: f32 = 30.0;

    /// Trains on shifted and noisy images.
    ///
    /// # Errors
    /// Fails only if `smartcore` does.
    pub fn train() -> Result<Self, ModelError> {
        let examples = draw::augmented(&data::train()[..Self::EXAMPLES], 1, &[2; 32]);
        let images: Vec<Image> = examples.iter().map(|example| example.image).collect();
        let labels = examples.iter().map(|example| u32::from(example.label)).collect();
        let parameters = LogisticRegressionParameters::default().with_alpha(Self::PENALTY);
        let model = LogisticRegression::fit(&Self::matrix(&images)?, &labels, parameters)?;
        Ok(Self { model })
    }

    fn matrix(images: &[Image]) -> Result<DenseMatrix<f32>, ModelError> {
        let ink = |pixel: &u8| f32::from(*pixel) / f32::from(INK_MAX);
        let values = images.iter().flatten().map(ink).collect();
        Ok(DenseMatrix::new(images.len(), PIXELS, values, false)?)
    }
}

impl Classifier for LogReg {
    fn label(&self, image: &Image) -> Result<u8, ModelError> {
        first(&self.model.predict(&Self::matrix(std::slice::from_ref(image))?)?)
    }
}

/// Squared Euclidean distance in integers, which ranks neighbours as the Euclidean distance does.
#[derive(Clone, Copy, Debug)]
struct InkDistance;

impl Distance<Vec<i16>> for InkDistance {
    fn distance(&self, a: &Vec<i16>, b: &Vec<i16>) -> f64 {
        let (Some(a), Some(b)) = (a.first_chunk::<PIXELS>(), b.first_chunk::<PIXELS>()) else {
            return f64::INFINITY;
        };
        let mut sum: i32 = 0;
        let mut at = 0;
        // Indexing is five times as fast as iterators in debug builds, and this loop runs thousands
        // of times per answer. Nothing wraps, but overflow checks would prevent vector instructions.
        while at < PIXELS {
            let gap = i32::from(a[at].wrapping_sub(b[at]));
            sum = sum.wrapping_add(gap.wrapping_mul(gap));
            at += 1;
        }
        f64::from(sum)
    }
}

type Neighbours = KNNClassifier<i16, u32, DenseMatrix<i16>, Vec<u32>, InkDistance>;

/// A `smartcore` k-nearest-neighbours classifier over the training rows and shifted copies of some.
pub struct Knn {
    model: Neighbours,
}

impl std::fmt::Debug for Knn {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Knn").finish_non_exhaustive()
    }
}

impl Knn {
    const K: usize = 3;
    /// Number of rows that also get copies shifted by one pixel horizontally or vertically.
    const STRAIGHT: usize = 600;
    /// Number of rows that also get copies shifted diagonally.
    const DIAGONAL: usize = 100;

    /// Builds the model from 4,000 noise-free images.
    ///
    /// # Errors
    /// Fails only if `smartcore` does.
    pub fn train() -> Result<Self, ModelError> {
        let mut examples = data::train().to_vec();
        for (dx, dy) in draw::SHIFTS {
            let rows = if dx == 0 || dy == 0 { Self::STRAIGHT } else { Self::DIAGONAL };
            examples.extend(data::train()[..rows].iter().map(|row| row.shifted(dx, dy)));
        }
        let images: Vec<Image> = examples.iter().map(|example| example.image).collect();
        let labels = examples.iter().map(|example| u32::from(example.label)).collect();
        // In 64 dimensions a search tree prunes too little to beat a linear search.
        let parameters = KNNClassifierParameters::<i16, _>::default()
            .with_distance(InkDistance)
            .with_k(Self::K)
            .with_algorithm(KNNAlgorithmName::LinearSearch);
        let model = KNNClassifier::fit(&Self::matrix(&images)?, &labels, parameters)?;
        Ok(Self { model })
    }

    fn matrix(images: &[Image]) -> Result<DenseMatrix<i16>, ModelError> {
        let values = images.iter().flatten().map(|pixel| i16::from(*pixel)).collect();
        Ok(DenseMatrix::new(images.len(), PIXELS, values, false)?)
    }
}

impl Classifier for Knn {
    fn label(&self, image: &Image) -> Result<u8, ModelError> {
        first(&self.model.predict(&Self::matrix(std::slice::from_ref(image))?)?)
    }
}

fn first(labels: &[u32]) -> Result<u8, ModelError> {
    let label = labels.first().and_then(|label| u8::try_from(*label).ok());
    label.ok_or_else(|| ModelError(Failed::predict("the model returned no digit")))
}

/// Counts the `examples` that `model` classifies correctly.
pub(crate) fn correct(model: &dyn Classifier, examples: &[Example]) -> usize {
    examples.iter().filter(|e| model.label(&e.image).is_ok_and(|label| label == e.label)).count()
}

#[cfg(test)]
mod tests {
    use super::super::mlp::Mlp;
    use super::*;

    /// Returns the accuracy in percent on the probe split, with one draw per image.
    fn accuracy(model: &dyn Classifier) -> usize {
        let probe = draw::probe(&[5; 32], 1);
        correct(model, &probe) * 100 / probe.len()
    }

    #[test]
    fn each_model_beats_the_weaker_ones_clearly() {
        let models: [(&str, Box<dyn Classifier>); 5] = [
            ("majority", Box::new(Majority::train())),
            ("centroid", Box::new(Centroid::train())),
            ("logreg", Box::new(LogReg::train().expect("trains"))),
            ("mlp", Box::new(Mlp::train())),
            ("knn", Box::new(Knn::train().expect("trains"))),
        ];
        let table: Vec<_> = models.iter().map(|(name, m)| (*name, accuracy(m.as_ref()))).collect();
        for pair in table.windows(2) {
            assert!(pair[1].1 >= pair[0].1 + 4, "{table:?}");
        }
        assert!(table[0].1 <= 15, "{table:?}");
        assert!(table[4].1 >= 90, "{table:?}");
    }

    #[test]
    fn training_is_deterministic() {
        let probe = draw::probe(&[6; 32], 1);
        let labels = |m: &dyn Classifier| -> Vec<_> {
            probe.iter().take(50).map(|e| m.label(&e.image).expect("answers")).collect()
        };
        assert_eq!(labels(&Mlp::train()), labels(&Mlp::train()));
        assert_eq!(labels(&Centroid::train()), labels(&Centroid::train()));
    }
}
