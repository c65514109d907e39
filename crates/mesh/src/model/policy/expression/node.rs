//! The syntax tree of an expression, and its type rules.

use std::sync::Arc;
use std::time::Duration;

use crate::model::policy::attribute::{Attribute, ValueType};
use crate::model::regular_expression::RegularExpression;

/// An expression whose operands have the right types.
#[derive(Debug)]
pub(crate) enum Node {
    Bool(bool),
    Int(i64),
    Text(String),
    Duration(Duration),
    Attribute(Attribute),
    Has(Attribute),
    Not(Box<Node>),
    And(Box<[Node; 2]>),
    Or(Box<[Node; 2]>),
    Compare(Comparison, Box<[Node; 2]>),
    Arithmetic(Arithmetic, Box<[Node; 2]>),
    In(Box<Node>, Vec<Node>),
    /// The condition, the value if it is true, and the value if it is false.
    Choose(Box<[Node; 3]>),
    /// The receiver of a method is the first argument.
    Call(Function, Vec<Node>),
    Matches(Box<Node>, Arc<RegularExpression>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Comparison {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Arithmetic {
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Function {
    StartsWith,
    EndsWith,
    Contains,
    LowerAscii,
    Size,
    ToText,
    ToInt,
}

impl Node {
    /// Applies a binary operator, if it is defined for the types of the operands.
    pub(super) fn binary(operator: &str, left: Self, right: Self) -> Result<Self, String> {
        let types = (left.value_type(), right.value_type());
        let operands = Box::new([left, right]);
        let undefined = || format!("{operator} cannot be applied to {} and {}", types.0.name(), types.1.name());
        if types.0 != types.1 {
            return Err(undefined());
        }
        Ok(match (operator, types.0) {
            ("&&", ValueType::Bool) => Self::And(operands),
            ("||", ValueType::Bool) => Self::Or(operands),
            ("==", _) => Self::Compare(Comparison::Equal, operands),
            ("!=", _) => Self::Compare(Comparison::NotEqual, operands),
            ("<", _) => Self::Compare(Comparison::Less, operands),
            ("<=", _) => Self::Compare(Comparison::LessOrEqual, operands),
            (">", _) => Self::Compare(Comparison::Greater, operands),
            (">=", _) => Self::Compare(Comparison::GreaterOrEqual, operands),
            ("+", ValueType::Int | ValueType::Text) => Self::Arithmetic(Arithmetic::Add, operands),
            ("-", ValueType::Int) => Self::Arithmetic(Arithmetic::Subtract, operands),
            ("*", ValueType::Int) => Self::Arithmetic(Arithmetic::Multiply, operands),
            ("/", ValueType::Int) => Self::Arithmetic(Arithmetic::Divide, operands),
            ("%", ValueType::Int) => Self::Arithmetic(Arithmetic::Remainder, operands),
            _ => return Err(undefined()),
        })
    }

    /// Calls a function, if it is defined for the types of the arguments.
    pub(super) fn call(name: &str, arguments: Vec<Self>) -> Result<Self, String> {
        use ValueType::{Int, Text};
        let types: Vec<_> = arguments.iter().map(Self::value_type).collect();
        let function = match (name, types.as_slice()) {
            ("startsWith", [Text, Text]) => Function::StartsWith,
            ("endsWith", [Text, Text]) => Function::EndsWith,
            ("contains", [Text, Text]) => Function::Contains,
            ("lowerAscii", [Text]) => Function::LowerAscii,
            ("size", [Text]) => Function::Size,
            ("string", [_]) => Function::ToText,
            ("int" | "uint", [Int | Text]) => Function::ToInt,
            _ => {
                let types: Vec<_> = types.into_iter().map(ValueType::name).collect();
                return Err(format!("unsupported function {name}({})", types.join(", ")));
            }
        };
        Ok(Self::Call(function, arguments))
    }

    /// The node, if it has this type. `role` names it in the error.
    pub(super) fn of_type(self, expected: ValueType, role: &str) -> Result<Self, String> {
        match self.value_type() {
            found if found == expected => Ok(self),
            found => Err(format!("{role} has type {}: expected {}", found.name(), expected.name())),
        }
    }

    pub(super) fn value_type(&self) -> ValueType {
        match self {
            Self::Int(_) | Self::Call(Function::Size | Function::ToInt, _) => ValueType::Int,
            Self::Text(_) | Self::Call(Function::LowerAscii | Function::ToText, _) => ValueType::Text,
            Self::Duration(_) => ValueType::Duration,
            Self::Attribute(attribute) => attribute.value_type(),
            Self::Arithmetic(_, operands) => operands[1].value_type(),
            Self::Choose(operands) => operands[1].value_type(),
            _ => ValueType::Bool,
        }
    }

    pub(super) fn attributes(&self) -> Vec<&Attribute> {
        let operands: Vec<&Self> = match self {
            Self::Attribute(attribute) | Self::Has(attribute) => return vec![attribute],
            Self::Bool(_) | Self::Int(_) | Self::Text(_) | Self::Duration(_) => Vec::new(),
            Self::Not(operand) | Self::Matches(operand, _) => vec![operand],
            Self::And(pair) | Self::Or(pair) | Self::Compare(_, pair) | Self::Arithmetic(_, pair) => {
                pair.iter().collect()
            }
            Self::In(value, list) => list.iter().chain([&**value]).collect(),
            Self::Choose(operands) => operands.iter().collect(),
            Self::Call(_, arguments) => arguments.iter().collect(),
        };
        operands.into_iter().flat_map(Self::attributes).collect()
    }
}
