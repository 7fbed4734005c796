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
/// If JSON cannot represent the value, such as NaN or a map whose keys are not strings.
pub fn exact_json<T: Serialize + ?Sized>(value: &T) -> Result<Box<RawValue>, Error> {
    let mut bytes = Vec::with_capacity(128);
    let mut writer = serde_json::Serializer::with_formatter(&mut bytes, WithFractions);
    value.serialize(Finite::<_, false>(&mut writer))?;
    RawValue::from_string(String::from_utf8(bytes).map_err(Error::custom)?)
}

/// Writes a value with what its JSON leaves out: each `Some` is an array, and each struct has its
/// name.
pub(crate) fn marked_json<T: Serialize>(value: &T) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::with_capacity(128);
    value.serialize(Finite::<_, true>(&mut serde_json::Serializer::new(&mut bytes)))?;
    Ok(bytes)
}

/// Writes whole floats with `.0`, however large they are.
struct WithFractions;

/// Below this, `serde_json` writes no positive exponent for either type of float.
const LARGE: f32 = 1e7;

impl Formatter for WithFractions {
    fn write_f32<W: io::Write + ?Sized>(&mut self, writer: &mut W, value: f32) -> io::Result<()> {
        if value.abs() >= LARGE && value.fract() == 0.0 {
            write!(writer, "{value}.0")
        } else {
            CompactFormatter.write_f32(writer, value)
        }
    }

    fn write_f64<W: io::Write + ?Sized>(&mut self, writer: &mut W, value: f64) -> io::Result<()> {
        if value.abs() >= f64::from(LARGE) && value.fract() == 0.0 {
            write!(writer, "{value}.0")
        } else {
            CompactFormatter.write_f64(writer, value)
        }
    }
}

/// Wraps a serializer, a collection that it has begun, or a value, so that every float in it is
/// checked.
struct Finite<T, const MARKS: bool>(T);

impl<T: Serialize + ?Sized, const MARKS: bool> Serialize for Finite<&T, MARKS> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(Finite::<_, MARKS>(serializer))
    }
}

fn check_finite<E: ser::Error>(value: f64) -> Result<(), E> {
    if value.is_finite() {
        Ok(())
    } else {
        Err(E::custom(format!("JSON has no {value}; use an Option or a string")))
    }
}

/// Implements the methods for values that contain no float.
macro_rules! forward {
    ($($method:ident($($name:ident: $type:ty),*))*) => {$(
        fn $method(self, $($name: $type),*) -> Result<S::Ok, S::Error> {
            self.0.$method($($name),*)
        }
    )*};
}

/// Implements the methods for values that wrap one other.
macro_rules! wrap {
    ($($method:ident($($name:ident: $type:ty),*))*) => {$(
        fn $method<T>(self, $($name: $type,)* value: &T) -> Result<S::Ok, S::Error>
        where
            T: Serialize + ?Sized,
        {
            self.0.$method($($name,)* &Finite::<_, MARKS>(value))
        }
    )*};
}

/// Implements the methods that begin a collection.
macro_rules! begin {
    ($($method:ident($($name:ident: $type:ty),*) -> $collection:ident)*) => {$(
        type $collection = Finite<S::$collection, MARKS>;

        fn $method(self, $($name: $type),*) -> Result<Self::$collection, S::Error> {
            self.0.$method($($name),*).map(Finite)
        }
    )*};
}

/// Implements the traits that take the members of a collection.
macro_rules! collect {
    ($($collection:ident { $($method:ident($($name:ident: $type:ty),*))* })*) => {$(
        impl<C: ser::$collection, const MARKS: bool> ser::$collection for Finite<C, MARKS> {
            type Ok = C::Ok;
            type Error = C::Error;

            $(fn $method<T>(&mut self, $($name: $type,)* value: &T) -> Result<(), C::Error>
            where
                T: Serialize + ?Sized,
            {
                self.0.$method($($name,)* &Finite::<_, MARKS>(value))
            })*

            fn end(self) -> Result<C::Ok, C::Error> {
                self.0.end()
            }
        }
    )*};
}

type Name = &'static str;

impl<S: Serializer, const MARKS: bool> Serializer for Finite<S, MARKS> {
    type Ok = S::Ok;
    type Error = S::Error;
    type SerializeStruct = Finite<S::SerializeStruct, MARKS>;

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        let value = Finite::<_, MARKS>(value);
        if MARKS { [value].serialize(self.0) } else { self.0.serialize_some(&value) }
    }

    fn serialize_struct(
        self,
        name: Name,
        length: usize,
    ) -> Result<Self::SerializeStruct, S::Error> {
        // `serde_json` passes raw JSON as a struct with one field and such a name.
        let is_marked = MARKS && !name.starts_with('$');
        let mut fields = self.0.serialize_struct(name, length + usize::from(is_marked))?;
        if is_marked {
            ser::SerializeStruct::serialize_field(&mut fields, "", name)?;
        }
        Ok(Finite(fields))
    }

    fn serialize_f32(self, value: f32) -> Result<S::Ok, S::Error> {
        check_finite(value.into()).and_then(|()| self.0.serialize_f32(value))
    }

    fn serialize_f64(self, value: f64) -> Result<S::Ok, S::Error> {
        check_finite(value).and_then(|()| self.0.serialize_f64(value))
    }

    forward! {
        serialize_i8(value: i8) serialize_i16(value: i16) serialize_i32(value: i32)
        serialize_i64(value: i64) serialize_i128(value: i128)
        serialize_u8(value: u8) serialize_u16(value: u16) serialize_u32(value: u32)
        serialize_u64(value: u64) serialize_u128(value: u128)
        serialize_bool(value: bool) serialize_char(value: char)
        serialize_str(value: &str) serialize_bytes(value: &[u8])
        serialize_none() serialize_unit() serialize_unit_struct(name: Name)
        serialize_unit_variant(name: Name, index: u32, variant: Name)
    }

    wrap! {
        serialize_newtype_struct(name: Name)
        serialize_newtype_variant(name: Name, index: u32, variant: Name)
    }

    begin! {
        serialize_seq(length: Option<usize>) -> SerializeSeq
        serialize_tuple(length: usize) -> SerializeTuple
        serialize_tuple_struct(name: Name, length: usize) -> SerializeTupleStruct
        serialize_tuple_variant(name: Name, index: u32, variant: Name, length: usize)
            -> SerializeTupleVariant
        serialize_map(length: Option<usize>) -> SerializeMap
        serialize_struct_variant(name: Name, index: u32, variant: Name, length: usize)
            -> SerializeStructVariant
    }
}

collect! {
    SerializeSeq { serialize_element() }
    SerializeTuple { serialize_element() }
    SerializeTupleStruct { serialize_field() }
    SerializeTupleVariant { serialize_field() }
    SerializeMap { serialize_key() serialize_value() }
    SerializeStruct { serialize_field(name: Name) }
    SerializeStructVariant { serialize_field(name: Name) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn raw_json_stays_as_it_is() {
        let raw = RawValue::from_string("[1e16, null]".to_owned()).expect("JSON");
        let written = exact_json(&(raw, 1e16)).expect("JSON");
        assert_eq!(written.get(), "[[1e16, null],10000000000000000.0]");
    }
}
