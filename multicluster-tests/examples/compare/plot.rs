//! Bar charts as SVG.

use std::fmt::Write;

use super::report::{Spread, rounded};

const LABELS: f64 = 190.0;
const PANEL: f64 = 330.0;
/// The longest bar; its value stands behind it.
const BAR_MAX: f64 = 255.0;
const GROUP: f64 = 44.0;
const TOP: f64 = 56.0;
/// The series, and colours that readers with any colour vision tell apart.
const SERIES: [(&str, &str); 2] = [("Isthmus", "#0072b2"), ("Envoy", "#e69f00")];

/// One chart: its title, and the bars of Isthmus and Envoy for each group.
pub(crate) type Panel<'a> = (&'a str, Vec<[Option<Spread>; 2]>);

/// Charts side by side that share the names of their groups. Bars begin at zero; lines show the extremes.
pub(crate) fn bars(groups: &[&str], panels: &[Panel<'_>]) -> String {
    let (width, height) = (LABELS + PANEL * panels.len() as f64, TOP + GROUP * groups.len() as f64);
    let mut shapes = vec![format!(r##"<rect width="{width}" height="{height}" fill="#fff"/>"##)];
    let text = |x: f64, y: f64, text: &str| {
        format!(r#"<text x="{x:.1}" y="{y}">{}</text>"#, text.replace('&', "&amp;").replace('<', "&lt;"))
    };
    for (x, (name, colour)) in [8.0, 98.0].into_iter().zip(SERIES) {
        shapes.push(format!(
            r#"<rect x="{x}" y="10" width="12" height="12" fill="{colour}"/>{}"#,
            text(x + 17.0, 21.0, name)
        ));
    }
    shapes.extend(groups.iter().zip(0..).map(|(name, row)| text(8.0, TOP + GROUP * f64::from(row) + 20.0, name)));
    for ((title, rows), column) in panels.iter().zip(0..) {
        let left = LABELS + PANEL * f64::from(column);
        shapes.push(format!(r#"<g font-weight="bold">{}</g>"#, text(left, TOP - 12.0, title)));
        let scale = BAR_MAX / rows.iter().flatten().flatten().map(|bar| bar.highest).fold(f64::MIN_POSITIVE, f64::max);
        for (pair, row) in rows.iter().zip(0..) {
            for ((bar, (_, colour)), offset) in pair.iter().zip(SERIES).zip([0.0, 17.0]) {
                let Some(Spread { median, lowest, highest }) = *bar else { continue };
                let (y, [length, from, to]) =
                    (TOP + GROUP * f64::from(row) + offset, [median, lowest, highest].map(|value| value * scale));
                shapes.push(format!(r#"<rect x="{left}" y="{y}" width="{length:.1}" height="15" fill="{colour}"/>"#));
                shapes.push(format!(r##"<path d="M{:.1} {}H{:.1}" stroke="#222"/>"##, left + from, y + 7.5, left + to));
                shapes.push(text(left + to + 5.0, y + 12.0, &rounded(median)));
            }
        }
    }
    let style = r##"font-family="sans-serif" font-size="13" fill="#222""##;
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" {style}>\n"
    );
    shapes.iter().for_each(|shape| writeln!(svg, "{shape}").expect("written"));
    svg + "</svg>\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_are_to_scale_and_names_stay_text() {
        let svg = bars(&["a < b & c"], &[("title", vec![[Spread::of(&[10.0]), Spread::of(&[5.0])]])]);
        assert!(svg.contains(r#"width="255.0""#) && svg.contains(r#"width="127.5""#), "{svg}");
        assert!(svg.contains("a &lt; b &amp; c"), "{svg}");
    }
}
