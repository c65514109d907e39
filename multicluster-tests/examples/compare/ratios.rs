//! Our results divided by those of Envoy's best configuration.

use super::report::Table;

/// The columns in which more is better.
pub(crate) const REQUESTS: &str = "requests/s";
pub(crate) const GBIT: &str = "Gbit/s";
pub(crate) const TITLE: &str = "Isthmus ÷ Envoy's best configuration";

/// Of Envoy's cases for some traffic, the one whose median in a column is best.
pub(crate) fn best_envoy(table: &Table, traffic: &str, column: &str) -> Option<String> {
    let sign = if [REQUESTS, GBIT].contains(&column) { -1.0 } else { 1.0 };
    let own = table.cases().filter(|case| case.starts_with(&format!("{traffic}: Envoy")));
    let ranked = own.filter_map(|case| Some((sign * table.spread(case, column)?.median, case)));
    ranked.min_by(|one, other| one.0.total_cmp(&other.0)).map(|(_, case)| case.to_owned())
}

/// Divides the values of each round.
pub(crate) fn add_ratio(ratios: &mut Table, table: &Table, traffic: &str, (column, name): (&str, &str)) {
    let Some(envoy) = best_envoy(table, traffic, column) else { return };
    for (ours, theirs) in table.rounds(&format!("{traffic}: Isthmus"), column).iter().zip(table.rounds(&envoy, column))
    {
        ratios.add(traffic, name, ours / theirs);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CPU: &str = "CPU";

    #[test]
    fn envoy_is_taken_at_its_best_in_each_column() {
        let (mut table, mut ratios) = (Table::default(), Table::default());
        for (case, requests, cpu) in
            [("a: Isthmus", 8.0, 1.0), ("a: Envoy", 2.0, 2.0), ("a: Envoy, too", 4.0, 4.0), ("b: Envoy", 9.0, 0.1)]
        {
            table.add(case, REQUESTS, requests);
            table.add(case, CPU, cpu);
        }
        [REQUESTS, CPU].iter().for_each(|column| add_ratio(&mut ratios, &table, "a", (column, column)));
        assert_eq!([ratios.rounds("a", REQUESTS), ratios.rounds("a", CPU)], [[2.0], [0.5]]);
    }
}
