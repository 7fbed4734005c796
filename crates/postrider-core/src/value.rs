//! Writes an application's value as JSON that reads back as that value, or refuses it.
//!
//! `serde_json` alone writes NaN and the infinities as null. It also writes a large float with an
//! exponent, which `jsonb` turns into an integer.

use std::io;

use serde::ser::{self, Error as _, Serialize, Serializer};
use serde_json::Error;
use serde_json::ser::{CompactFormatter, Formatter};
use serde_json::value::RawValue;

/// Writes a payload, arguments, an output, progress or a step's result.
///
/// # Errors
/// If JSON cannot hold the value, such as NaN or a map whose keys are not strings.
pub fn exact_json<T: Serialize + ?Sized>(value: &T) -> Result<Box<RawValue>, Error> {
    let mut bytes = Vec::with_capacity(128);
    value.serialize(&mut serde_json::Serializer::with_formatter(&mut bytes, WithFractions))?;
    let text = String::from_utf8(bytes).map_err(Error::custom)?;

    // The writer cannot tell where a null came from, so only then is the value visited again.
    if text.contains("null") {
        value.serialize(Finite)?;
    }
    RawValue::from_string(text)
}

/// Writes whole floats with `.0`, however large they are.
struct WithFractions;

/// Below this, `serde_json` writes no positive exponent for either type of float.
const LARGE: f32 = 1e7;

impl Formatter for WithFractions {
    fn write_f32<W: io::Write + ?Sized>(&mut self, writer: &mut W, value: f32) -> io::Result<()> {
        match value.abs() >= LARGE && value.fract() == 0.0 {
            true => write!(writer, "{value}.0"),
            false => CompactFormatter.write_f32(writer, value),
        }
    }

    fn write_f64<W: io::Write + ?Sized>(&mut self, writer: &mut W, value: f64) -> io::Result<()> {
        match value.abs() >= f64::from(LARGE) && value.fract() == 0.0 {
            true => write!(writer, "{value}.0"),
            false => CompactFormatter.write_f64(writer, value),
        }
    }
}

/// A serializer that writes nothing, and fails at a float that is not finite.
struct Finite;

/// Implements the methods for values that hold no float.
macro_rules! accept {
    ($($method:ident($($argument:ty),*))*) => {$(
        fn $method(self, $(_: $argument),*) -> Result<(), Error> {
            Ok(())
        }
    )*};
}

/// Implements the methods for values that wrap one other.
macro_rules! unwrap {
    ($($method:ident($($argument:ty),*))*) => {$(
        fn $method<T>(self, $(_: $argument,)* value: &T) -> Result<(), Error>
        where
            T: Serialize + ?Sized,
        {
            value.serialize(self)
        }
    )*};
}

/// Implements the methods that begin a collection.
macro_rules! begin {
    ($($method:ident($($argument:ty),*))*) => {$(
        fn $method(self, $(_: $argument),*) -> Result<Self, Error> {
            Ok(self)
        }
    )*};
}

/// Implements the traits that visit the members of a collection.
macro_rules! visit {
    ($($collection:ident { $($method:ident($($argument:ty),*))* })*) => {$(
        impl ser::$collection for Finite {
            type Ok = ();
            type Error = Error;

            $(fn $method<T>(&mut self, $(_: $argument,)* value: &T) -> Result<(), Error>
            where
                T: Serialize + ?Sized,
            {
                value.serialize(Self)
            })*

            fn end(self) -> Result<(), Error> {
                Ok(())
            }
        }
    )*};
}

type Name = &'static str;

impl Serializer for Finite {
    type Ok = ();
    type Error = Error;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    fn serialize_f32(self, value: f32) -> Result<(), Error> {
        self.serialize_f64(value.into())
    }

    fn serialize_f64(self, value: f64) -> Result<(), Error> {
        match value.is_finite() {
            true => Ok(()),
            false => Err(Error::custom(format!("JSON has no {value}; use an Option or a string"))),
        }
    }

    accept! {
        serialize_i8(i8) serialize_i16(i16) serialize_i32(i32) serialize_i64(i64)
        serialize_u8(u8) serialize_u16(u16) serialize_u32(u32) serialize_u64(u64)
        serialize_i128(i128) serialize_u128(u128)
        serialize_bool(bool) serialize_char(char) serialize_str(&str) serialize_bytes(&[u8])
        serialize_none() serialize_unit() serialize_unit_struct(Name)
        serialize_unit_variant(Name, u32, Name)
    }

    unwrap! {
        serialize_some()
        serialize_newtype_struct(Name)
        serialize_newtype_variant(Name, u32, Name)
    }

    begin! {
        serialize_seq(Option<usize>)
        serialize_tuple(usize)
        serialize_tuple_struct(Name, usize)
        serialize_tuple_variant(Name, u32, Name, usize)
        serialize_map(Option<usize>)
        serialize_struct(Name, usize)
        serialize_struct_variant(Name, u32, Name, usize)
    }
}

visit! {
    SerializeSeq { serialize_element() }
    SerializeTuple { serialize_element() }
    SerializeTupleStruct { serialize_field() }
    SerializeTupleVariant { serialize_field() }
    SerializeMap { serialize_key() serialize_value() }
    SerializeStruct { serialize_field(Name) }
    SerializeStructVariant { serialize_field(Name) }
}
