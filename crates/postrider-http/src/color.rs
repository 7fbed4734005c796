//! The operator's brand colour, adjusted for light and dark themes.
//!
//! Invariant: text in the colour, and text on top of it, meets the WCAG contrast requirement.

use std::fmt;
use std::str::FromStr;

/// The contrast that WCAG requires, plus a margin.
const CONTRAST_MIN: f64 = 4.8;

/// The worst-case backgrounds: the darkest in the light theme and the lightest in the dark one.
const LIGHT_GROUND: Color = Color([0xe8, 0xe8, 0xe4]);
const DARK_GROUND: Color = Color([0x2c, 0x30, 0x38]);
const WHITE: Color = Color([0xff; 3]);
const BLACK: Color = Color([0x10, 0x13, 0x1a]);

/// Red, green and blue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Color([u8; 3]);

impl FromStr for Color {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let digits = text.strip_prefix('#').filter(|digits| digits.len() == 6 && digits.is_ascii());
        let number = digits.and_then(|digits| u32::from_str_radix(digits, 16).ok());
        let [_, red, green, blue] =
            number.ok_or("expected a colour such as #1d4fa8")?.to_be_bytes();
        Ok(Self([red, green, blue]))
    }
}

impl fmt::Display for Color {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [red, green, blue] = self.0;
        write!(f, "#{red:02x}{green:02x}{blue:02x}")
    }
}

impl Color {
    /// Renders the CSS variables for the light and dark themes.
    pub fn style(self) -> String {
        let variables = |ground: Self, towards: Self| {
            let accent = self.readable_on(ground, towards);
            let on = if accent.contrast(WHITE) >= accent.contrast(BLACK) { WHITE } else { BLACK };
            format!(":root {{ --accent: {accent}; --on-accent: {on}; --accent-wash: {ground}; }}")
        };
        let light = variables(LIGHT_GROUND, BLACK);
        let dark = variables(DARK_GROUND, WHITE);
        format!("{light}\n@media (prefers-color-scheme: dark) {{ {dark} }}\n")
    }

    /// Blends the colour with `towards` until it is readable on `ground`.
    fn readable_on(self, ground: Self, towards: Self) -> Self {
        let steps = (0..=20).map(|step| self.mixed(towards, f64::from(step) / 20.0));
        let mut readable = steps.skip_while(|color| color.contrast(ground) < CONTRAST_MIN);
        readable.next().unwrap_or(towards)
    }

    fn mixed(self, other: Self, part: f64) -> Self {
        let mut mixed = self.0;
        for (own, other) in mixed.iter_mut().zip(other.0) {
            // A value between two bytes fits in a byte.
            *own = (f64::from(*own) * (1.0 - part) + f64::from(other) * part).round() as u8;
        }
        Self(mixed)
    }

    /// Computes the WCAG 2 contrast ratio, from 1 to 21.
    fn contrast(self, other: Self) -> f64 {
        let one = self.luminance();
        let other = other.luminance();
        (one.max(other) + 0.05) / (one.min(other) + 0.05)
    }

    fn luminance(self) -> f64 {
        let linear = |byte: u8| {
            let value = f64::from(byte) / 255.0;
            if value <= 0.04045 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) }
        };
        let [red, green, blue] = self.0.map(linear);
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_brand_colour_becomes_readable() {
        for text in ["#000000", "#ffffff", "#ffee00", "#1d4fa8", "#808080", "#ff0000"] {
            let color: Color = text.parse().unwrap();
            assert_eq!(color.to_string(), text);
            for (ground, towards) in [(LIGHT_GROUND, BLACK), (DARK_GROUND, WHITE)] {
                let accent = color.readable_on(ground, towards);
                assert!(accent.contrast(ground) >= CONTRAST_MIN, "{text} on {ground}: {accent}");
                let on = accent.contrast(WHITE).max(accent.contrast(BLACK));
                assert!(on >= 4.5, "text on {accent}");
            }
        }
        for invalid in ["", "red", "#fff", "#12345g", "#1234567", "#ffffff;}"] {
            assert!(invalid.parse::<Color>().is_err(), "{invalid:?}");
        }
    }
}
