//! "Did you mean …": the valid word that is nearest to a typo.

/// The candidate nearest to a word, if the word is likely a typo of it.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let word = word.to_lowercase();
    let distance_max = |candidate: &str| (candidate.len() / 3).max(1);
    candidates
        .into_iter()
        // The distance takes long, and is at least the difference in length.
        .filter(|candidate| candidate.chars().count().abs_diff(word.chars().count()) <= distance_max(candidate))
        .map(|candidate| (strsim::osa_distance(&word, &candidate.to_lowercase()), candidate))
        .filter(|(distance, candidate)| *distance <= distance_max(candidate))
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

/// `did you mean x?`, else the allowed words, else `remove it`.
pub(crate) fn hint<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str> + Clone) -> String {
    match nearest(word, candidates.clone()) {
        Some(candidate) => format!("did you mean {candidate}?"),
        None => {
            let all: Vec<&str> = candidates.into_iter().collect();
            if all.is_empty() { "remove it".to_owned() } else { format!("expected one of: {}", all.join(", ")) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typos_are_recognised_and_other_words_are_not() {
        let fields = ["nodePort", "port", "targetPort", "protocol"];
        assert_eq!(nearest("nodeport", fields), Some("nodePort"));
        assert_eq!(nearest("prot", fields), Some("port"), "a swap of neighbours is one typo");
        assert_eq!(nearest("cart", fields), None, "two letters of four are too many for a typo");
        assert_eq!(nearest("ports", fields), Some("port"));
        assert_eq!(nearest("zebra", fields), None);
        assert_eq!(hint("zebra", ["a", "b"]), "expected one of: a, b");
    }
}
