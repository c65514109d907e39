//! Evaluates expressions. As in CEL, a missing attribute is an error, which `&&` and `||` ignore if their other operand
//! decides the result.

use std::borrow::Cow;

use super::value::{AttributeValue as Value, Attributes};
use crate::model::{Arithmetic, Comparison, Expression, Function, Node};

impl Expression {
    /// Its value; `None` if it reads a missing attribute, overflows or divides by zero.
    pub fn evaluate<'a>(&'a self, facts: &'a dyn Attributes) -> Option<Value<'a>> {
        evaluate(self.node(), facts)
    }

    /// Whether it evaluates to true.
    pub fn is_true(&self, facts: &dyn Attributes) -> bool {
        truth(self.node(), facts) == Some(true)
    }
}

fn evaluate<'a>(node: &'a Node, facts: &'a dyn Attributes) -> Option<Value<'a>> {
    Some(match node {
        Node::Bool(value) => Value::Bool(*value),
        Node::Int(value) => Value::Int(*value),
        Node::Text(text) => Value::Text(Cow::Borrowed(text)),
        Node::Duration(duration) => Value::Duration(*duration),
        Node::Attribute(attribute) => facts.attribute(attribute)?,
        Node::Has(attribute) => Value::Bool(facts.attribute(attribute).is_some()),
        Node::Not(operand) => Value::Bool(!truth(operand, facts)?),
        Node::And(operands) => Value::Bool(logic(operands, false, facts)?),
        Node::Or(operands) => Value::Bool(logic(operands, true, facts)?),
        Node::Compare(comparison, operands) => {
            Value::Bool(compare(*comparison, &evaluate(&operands[0], facts)?, &evaluate(&operands[1], facts)?))
        }
        Node::Arithmetic(operator, operands) => {
            calculate(*operator, evaluate(&operands[0], facts)?, evaluate(&operands[1], facts)?)?
        }
        Node::In(value, list) => {
            let value = evaluate(value, facts)?;
            Value::Bool(list.iter().any(|element| evaluate(element, facts).as_ref() == Some(&value)))
        }
        Node::Choose(operands) => evaluate(&operands[if truth(&operands[0], facts)? { 1 } else { 2 }], facts)?,
        Node::Call(function, arguments) => call(*function, arguments, facts)?,
        Node::Matches(text, regex) => Value::Bool(regex.is_match(&evaluate(text, facts)?.into_text())),
    })
}

fn truth(node: &Node, facts: &dyn Attributes) -> Option<bool> {
    evaluate(node, facts).map(|value| value == Value::Bool(true))
}

/// `decisive` is the value of one operand that makes the other one irrelevant.
fn logic([left, right]: &[Node; 2], decisive: bool, facts: &dyn Attributes) -> Option<bool> {
    let left = truth(left, facts);
    if left == Some(decisive) {
        return left;
    }
    truth(right, facts).filter(|right| *right == decisive || left.is_some())
}

fn compare(comparison: Comparison, left: &Value<'_>, right: &Value<'_>) -> bool {
    match comparison {
        Comparison::Equal => left == right,
        Comparison::NotEqual => left != right,
        Comparison::Less => left < right,
        Comparison::LessOrEqual => left <= right,
        Comparison::Greater => left > right,
        Comparison::GreaterOrEqual => left >= right,
    }
}

fn calculate<'a>(operator: Arithmetic, left: Value<'a>, right: Value<'a>) -> Option<Value<'a>> {
    let (&Value::Int(one), &Value::Int(other)) = (&left, &right) else {
        return Some(Value::Text(left.into_text() + right.into_text()));
    };
    let result = match operator {
        Arithmetic::Add => one.checked_add(other),
        Arithmetic::Subtract => one.checked_sub(other),
        Arithmetic::Multiply => one.checked_mul(other),
        Arithmetic::Divide => one.checked_div(other),
        Arithmetic::Remainder => one.checked_rem(other),
    };
    result.map(Value::Int)
}

fn call<'a>(function: Function, arguments: &'a [Node], facts: &'a dyn Attributes) -> Option<Value<'a>> {
    let text = |index: usize| evaluate(arguments.get(index)?, facts).map(Value::into_text);
    Some(match function {
        Function::StartsWith => Value::Bool(text(0)?.starts_with(&*text(1)?)),
        Function::EndsWith => Value::Bool(text(0)?.ends_with(&*text(1)?)),
        Function::Contains => Value::Bool(text(0)?.contains(&*text(1)?)),
        Function::LowerAscii => Value::Text(text(0)?.to_ascii_lowercase().into()),
        Function::Size => Value::Int(text(0)?.chars().count().try_into().ok()?),
        Function::ToText => Value::Text(text(0)?),
        Function::ToInt => Value::Int(text(0)?.parse().ok()?),
    })
}
