//! The description of a `Values`, as conformance.proto defines it.

use std::fmt::Display;

use crate::conformance::{Values, ValuesChoice};

pub fn describe(values: &Values) -> String {
    let (one_number, one_text, one_child) = match &values.choice {
        Some(ValuesChoice::OneNumber(number)) => (Some(number), None, None),
        Some(ValuesChoice::OneText(text)) => (None, Some(hex(text)), None),
        Some(ValuesChoice::OneChild(child)) => (None, None, Some(nested(child))),
        None => (None, None, None),
    };
    let fields: &[&dyn Display] = &[
        &values.f_int32,
        &values.f_int64,
        &values.f_uint32,
        &values.f_uint64,
        &values.f_sint32,
        &values.f_sint64,
        &values.f_fixed32,
        &values.f_fixed64,
        &values.f_sfixed32,
        &values.f_sfixed64,
        &u8::from(values.f_bool),
        &float(values.f_float.is_nan(), values.f_float.to_bits().into()),
        &double(&values.f_double),
        &hex(&values.f_string),
        &hex(&values.f_bytes),
        &values.color,
        &optional(values.maybe_number),
        &optional(values.maybe_text.as_ref().map(hex)),
        &optional(values.child.as_deref().map(nested)),
        &list(&values.numbers, i64::to_string),
        &list(&values.doubles, double),
        &list(&values.texts, hex),
        &list(&values.colors, i32::to_string),
        &list(&values.children, nested),
        &list(&values.by_name, |(k, v)| format!("{}:{v}", hex(k))),
        &list(&values.by_number, |(k, v)| format!("{k}:{}", nested(v))),
        &optional(one_number),
        &optional(one_text),
        &optional(one_child),
    ];
    Vec::from_iter(fields.iter().map(ToString::to_string)).join(" ")
}

fn nested(values: &Values) -> String {
    format!("({})", describe(values))
}

fn float(is_nan: bool, bits: u64) -> String {
    if is_nan {
        "nan".into()
    } else {
        bits.to_string()
    }
}

fn double(number: &f64) -> String {
    float(number.is_nan(), number.to_bits())
}

fn hex(bytes: impl AsRef<[u8]>) -> String {
    let digits = bytes.as_ref().iter().map(|byte| format!("{byte:02x}"));
    digits.fold("x".into(), |text, digits| text + &digits)
}

fn optional(value: Option<impl Display>) -> String {
    value.map_or("-".into(), |value| value.to_string())
}

fn list<T>(items: impl IntoIterator<Item = T>, show: impl Fn(T) -> String) -> String {
    format!(
        "[{}]",
        Vec::from_iter(items.into_iter().map(show)).join(",")
    )
}
