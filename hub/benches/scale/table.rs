//! The figures of all rounds, as Markdown.

use std::fmt;

use crate::options::System;

#[derive(Default)]
pub(crate) struct Table {
    rows: Vec<Row>,
    /// The index of the current section's heading.
    section: usize,
}

#[derive(Default)]
struct Row {
    name: String,
    hub: Vec<f64>,
    etcd: Vec<f64>,
}

/// Where one system's figures of the current section go.
pub(crate) struct Column<'a> {
    table: &'a mut Table,
    system: System,
}

impl Table {
    pub(crate) fn begin_section(&mut self, title: String) {
        self.section = self.rows.len();
        self.rows.push(Row { name: format!("**{title}**"), ..Row::default() });
    }

    pub(crate) fn column(&mut self, system: System) -> Column<'_> {
        Column { table: self, system }
    }
}

impl Column<'_> {
    pub(crate) fn record(&mut self, name: &str, value: f64) {
        eprintln!("  {name}: {}", rounded(value));
        let Table { rows, section } = self.table;
        let index = (*section..rows.len()).find(|index| rows[*index].name == name).unwrap_or(rows.len());
        if index == rows.len() {
            rows.push(Row { name: name.to_owned(), ..Row::default() });
        }
        match self.system {
            System::Hub => rows[index].hub.push(value),
            System::Etcd => rows[index].etcd.push(value),
        }
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "| | hub | etcd | hub ÷ etcd |\n|---|---|---|---|")?;
        for Row { name, hub, etcd } in &self.rows {
            let ratio = quantile(hub, 0.5) / quantile(etcd, 0.5);
            let ratio = if ratio.is_finite() { format!("{ratio:.2}") } else { String::new() };
            writeln!(f, "| {name} | {} | {} | {ratio} |", cell(hub), cell(etcd))?;
        }
        Ok(())
    }
}

/// Interpolated between neighbours; NaN without values.
pub(crate) fn quantile(values: &[f64], share: f64) -> f64 {
    let Some(last) = values.len().checked_sub(1) else { return f64::NAN };
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let rank = last as f64 * share;
    let (below, above) = (sorted[rank.floor() as usize], sorted[rank.ceil() as usize]);
    below + (above - below) * rank.fract()
}

fn cell(values: &[f64]) -> String {
    let [lowest, median, highest] = [0.0, 0.5, 1.0].map(|share| rounded(quantile(values, share)));
    match values.len() {
        0 => String::new(),
        1 => median,
        _ => format!("{median} ({lowest} – {highest})"),
    }
}

fn rounded(value: f64) -> String {
    match value.round() as u64 {
        whole @ 1000.. => format!("{},{:03}", whole / 1000, whole % 1000),
        100.. => format!("{value:.0}"),
        10.. => format!("{value:.1}"),
        _ => format!("{value:.2}"),
    }
}
