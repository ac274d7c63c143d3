//! Exact decimal numbers. One whose digits fit into 64 bits needs no allocation, and is computed
//! with machine integers. An operation that would overflow those falls back to a [`BigDecimal`].

use std::borrow::Cow;
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use bigdecimal::num_bigint::{BigInt, Sign};
use bigdecimal::{BigDecimal, ToPrimitive as _};

/// Decimals compare without regard to their scale.
#[derive(Clone)]
pub struct Decimal(Digits);

#[derive(Clone)]
enum Digits {
    Small {
        unscaled: i64,
        scale: i16,
    },
    /// Only for a number that is not small at its scale.
    Big(Arc<BigDecimal>),
}

/// The result of an operation on small decimals, before it is rounded.
#[derive(Clone, Copy)]
pub(crate) struct Exact {
    unscaled: i128,
    scale: i64,
}

/// The powers of ten that an `i128` has.
const POWERS: [i128; 39] = {
    let mut powers = [1; 39];
    let mut exponent = 1;
    while exponent < powers.len() {
        powers[exponent] = 10 * powers[exponent - 1];
        exponent += 1;
    }
    powers
};

#[inline]
fn power(exponent: i64) -> Option<i128> {
    POWERS.get(usize::try_from(exponent).ok()?).copied()
}

impl Exact {
    #[inline]
    pub fn integer(number: i64) -> Exact {
        Exact { unscaled: number.into(), scale: 0 }
    }

    /// The digits at a scale that is not lower.
    #[inline]
    fn widened(self, scale: i64) -> Option<i128> {
        match scale - self.scale {
            0 => Some(self.unscaled),
            places => self.unscaled.checked_mul(power(places)?),
        }
    }

    #[inline]
    pub fn checked_add(self, other: Exact) -> Option<Exact> {
        let scale = self.scale.max(other.scale);
        Some(Exact { unscaled: self.widened(scale)?.checked_add(other.widened(scale)?)?, scale })
    }

    #[inline]
    pub fn checked_sub(self, other: Exact) -> Option<Exact> {
        self.checked_add(Exact { unscaled: other.unscaled.checked_neg()?, ..other })
    }

    #[inline]
    pub fn checked_mul(self, other: Exact) -> Option<Exact> {
        let unscaled = self.unscaled.checked_mul(other.unscaled)?;
        Some(Exact { unscaled, scale: self.scale + other.scale })
    }

    /// Rounds away from zero at a half. `None` if the result does not fit the precision, which the
    /// general path reports, or after an overflow.
    #[inline]
    pub fn fit(self, precision: u32, scale: u32) -> Option<Decimal> {
        let scale = i64::from(scale);
        let unscaled = if scale >= self.scale {
            self.widened(scale)?
        } else {
            let unit = power(self.scale - scale)?;
            let is_half = (self.unscaled % unit).abs() >= unit / 2;
            self.unscaled / unit + if is_half { self.unscaled.signum() } else { 0 }
        };

        let is_too_large = |limit: i128| unscaled.unsigned_abs() >= limit.unsigned_abs();
        let fits = !power(precision.into()).is_some_and(is_too_large);
        fits.then(|| Exact { unscaled, scale }.into())
    }
}

impl From<Exact> for Decimal {
    #[inline]
    fn from(Exact { unscaled, scale }: Exact) -> Decimal {
        Decimal(match (unscaled.try_into(), scale.try_into()) {
            (Ok(unscaled), Ok(scale)) => Digits::Small { unscaled, scale },
            _ => Digits::Big(Arc::new(BigDecimal::new(unscaled.into(), scale))),
        })
    }
}

impl From<BigDecimal> for Decimal {
    fn from(number: BigDecimal) -> Decimal {
        let (unscaled, scale) = number.as_bigint_and_scale();
        Decimal(match (unscaled.to_i64(), scale.try_into()) {
            (Some(unscaled), Ok(scale)) => Digits::Small { unscaled, scale },
            _ => Digits::Big(Arc::new(number)),
        })
    }
}

impl Decimal {
    /// Reads the unscaled value from its two's complement, whose first byte is the highest.
    #[inline]
    pub(crate) fn from_bytes(bytes: &[u8], scale: i64) -> Decimal {
        if bytes.len() > size_of::<i128>() {
            return BigDecimal::new(BigInt::from_signed_bytes_be(bytes), scale).into();
        }

        let sign = -i128::from(bytes.first().is_some_and(|first| *first >= 0x80));
        let unscaled = bytes.iter().fold(sign, |high, byte| high << 8 | i128::from(*byte));
        Exact { unscaled, scale }.into()
    }

    /// Passes the shortest two's complement of the unscaled value to `use_bytes`.
    #[inline]
    pub(crate) fn with_bytes<T>(&self, use_bytes: impl FnOnce(&[u8]) -> T) -> T {
        match &self.0 {
            Digits::Small { unscaled, .. } => {
                let sign_bits = (unscaled ^ unscaled >> 63).leading_zeros() as usize;
                use_bytes(&unscaled.to_be_bytes()[(sign_bits - 1) / 8..])
            }
            Digits::Big(number) => use_bytes(&number.as_bigint_and_scale().0.to_signed_bytes_be()),
        }
    }

    /// The number for the operations on machine integers, if it is small.
    #[inline]
    pub(crate) fn small(&self) -> Option<Exact> {
        match self.0 {
            Digits::Small { unscaled, scale } => {
                Some(Exact { unscaled: unscaled.into(), scale: scale.into() })
            }
            Digits::Big(_) => None,
        }
    }

    /// The number `digits` with `places` after the point, and then zeros up to `scale`.
    #[inline]
    pub(crate) fn from_digits(digits: i128, places: u8, scale: u16) -> Decimal {
        let (exact, scale) = (Exact { unscaled: digits, scale: places.into() }, scale.into());
        match exact.widened(scale) {
            Some(unscaled) => Exact { unscaled, scale }.into(),
            None => BigDecimal::new(digits.into(), places.into()).with_scale(scale).into(),
        }
    }

    /// The arguments of [`Decimal::from_digits`], if the digits fit into 64 bits.
    #[inline]
    pub(crate) fn to_slot(&self) -> Option<(i64, u8, u16)> {
        const MAX_PLAIN_SCALE: i16 = 18;
        if let Digits::Small { unscaled, scale: scale @ 0..=MAX_PLAIN_SCALE } = self.0 {
            return Some((unscaled, scale as u8, scale as u16));
        }

        let (unscaled, scale) = self.normalized()?;
        let places = scale.max(0);
        let digits = Exact { unscaled: unscaled.into(), scale }.widened(places)?;
        Some((digits.try_into().ok()?, places.try_into().ok()?, self.scale().try_into().ok()?))
    }

    /// The number for all other operations.
    pub fn big(&self) -> Cow<'_, BigDecimal> {
        match &self.0 {
            &Digits::Small { unscaled, scale } => {
                Cow::Owned(BigDecimal::new(unscaled.into(), scale.into()))
            }
            Digits::Big(number) => Cow::Borrowed(number),
        }
    }

    /// The number of digits after the point.
    #[inline]
    pub fn scale(&self) -> i64 {
        match &self.0 {
            Digits::Small { scale, .. } => (*scale).into(),
            Digits::Big(number) => number.fractional_digit_count(),
        }
    }

    /// The number of bits in the magnitude of the unscaled value.
    #[inline]
    pub(crate) fn bits(&self) -> u64 {
        match &self.0 {
            Digits::Small { unscaled, .. } => (64 - unscaled.unsigned_abs().leading_zeros()).into(),
            Digits::Big(number) => number.as_bigint_and_scale().0.bits(),
        }
    }

    /// Passes the sign, the decimal digits without trailing zeros, and their scale to `use_digits`.
    pub(crate) fn with_digits<T>(&self, use_digits: impl FnOnce(Sign, &[u8], i64) -> T) -> T {
        let Some((unscaled, scale)) = self.small().and_then(|_| self.normalized()) else {
            let (unscaled, scale) = self.big().normalized().into_bigint_and_scale();
            let (sign, digits) = unscaled.to_radix_be(10);
            return use_digits(sign, &digits, scale);
        };

        let mut rest = unscaled.unsigned_abs();
        let mut digits = [0; 19];
        let digits = &mut digits[..=rest.checked_ilog10().unwrap_or(0) as usize];
        for digit in digits.iter_mut().rev() {
            (*digit, rest) = ((rest % 10) as u8, rest / 10);
        }
        let sign = match unscaled {
            ..0 => Sign::Minus,
            0 => Sign::NoSign,
            1.. => Sign::Plus,
        };
        use_digits(sign, digits, scale)
    }

    /// The text with all places, and without an exponent.
    pub fn to_plain_string(&self) -> String {
        self.big().to_plain_string()
    }

    /// The digits without trailing zeros and their scale, if they are few. Equal numbers have the
    /// same ones.
    fn normalized(&self) -> Option<(i64, i64)> {
        let Digits::Small { mut unscaled, scale } = self.0 else {
            let (unscaled, scale) = self.big().normalized().into_bigint_and_scale();
            return Some((unscaled.to_i64()?, scale));
        };

        let mut scale = if unscaled == 0 { 0 } else { i64::from(scale) };
        while unscaled != 0 && unscaled % 10 == 0 {
            (unscaled, scale) = (unscaled / 10, scale - 1);
        }
        Some((unscaled, scale))
    }
}

impl Ord for Decimal {
    #[inline]
    fn cmp(&self, other: &Decimal) -> Ordering {
        let of_small = || {
            let (a, b) = (self.small()?, other.small()?);
            let scale = a.scale.max(b.scale);
            Some(a.widened(scale)?.cmp(&b.widened(scale)?))
        };
        of_small().unwrap_or_else(|| self.big().cmp(&other.big()))
    }
}

impl PartialOrd for Decimal {
    fn partial_cmp(&self, other: &Decimal) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Decimal {
    fn eq(&self, other: &Decimal) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Decimal {}

impl Hash for Decimal {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self.normalized() {
            Some(digits) => digits.hash(state),
            None => self.big().hash(state),
        }
    }
}

impl fmt::Debug for Decimal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.big().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

    use bigdecimal::RoundingMode;
    use headwater_testkit::{Random, seeds};

    use super::*;

    /// Numbers of all lengths, with halves, trailing zeros and the limits of the machine's integers.
    fn number(random: &mut Random) -> BigDecimal {
        let limits = [0, 5, 128, 129, i64::MAX.into(), 1 << 63, (1 << 63) + 1, i128::MAX];
        let digits = match random.below(3) {
            0 => *random.pick(&limits),
            1 => random.below(200) as i128 * POWERS[random.below(24)],
            _ => i128::from(random.next_u64() >> random.below(64)),
        };
        let digits = if random.one_in(2) { -digits } else { digits };
        BigDecimal::new(digits.into(), *random.pick(&[-3, 0, 1, 2, 2, 4, 19, 40]))
    }

    #[test]
    fn machine_integers_give_the_results_of_big_numbers() {
        let hash = |it: &Decimal| BuildHasherDefault::<DefaultHasher>::new().hash_one(it);
        let mut fitted = 0;
        for seed in seeds(3_000) {
            let mut random = Random::new(seed);
            let (a, b) = (number(&mut random), number(&mut random));
            let (x, y) = (Decimal::from(a.clone()), Decimal::from(b.clone()));
            assert_eq!(x.cmp(&y), a.cmp(&b), "seed {seed}");

            let (shortest, scale) = a.normalized().into_bigint_and_scale();
            let found = x.with_digits(|sign, digits, scale| ((sign, digits.to_vec()), scale));
            assert_eq!(found, (shortest.to_radix_be(10), scale), "seed {seed}");

            let (digits, scale) = a.as_bigint_and_exponent();
            assert_eq!(x.bits(), digits.bits(), "seed {seed}");
            let bytes = x.with_bytes(<[u8]>::to_vec);
            assert_eq!(bytes, digits.to_signed_bytes_be(), "seed {seed}");
            let read = Decimal::from_bytes(&bytes, scale);
            assert_eq!(read.big().as_bigint_and_exponent(), (digits, scale), "seed {seed}");
            let padded = Decimal::from(a.with_scale(scale + random.below(25) as i64));
            assert!(padded == x && hash(&padded) == hash(&x), "seed {seed}");

            let (precision, scale) = (1 + random.below(45) as u32, random.below(8) as u32);
            let Some((x, y)) = x.small().zip(y.small()) else { continue };
            for (result, exact) in [
                (x.checked_add(y), &a + &b),
                (x.checked_sub(y), &a - &b),
                (x.checked_mul(y), &a * &b),
            ] {
                let Some(result) = result.and_then(|it| it.fit(precision, scale)) else { continue };
                let rounded = exact.with_scale_round(scale.into(), RoundingMode::HalfUp);
                assert_eq!(result.to_plain_string(), rounded.to_plain_string(), "seed {seed}");
                assert!(rounded.digits() <= precision.into(), "seed {seed}");
                fitted += 1;
            }
        }
        assert!(fitted > 0 && size_of::<crate::Value>() == 24);
    }
}
