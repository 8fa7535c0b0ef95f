// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>

namespace qd::models {

/// Ranks texts by how well they match the words of a query, ignoring case and word order.
///
/// From best to worst, a word is: the whole text, the whole name without its directory or suffix,
/// a prefix, the start of a word, a substring, or a subsequence that begins at the start of a word.
/// A shorter text wins a tie.
class FuzzyMatcher {
public:
    static constexpr qsizetype kMaxQueryLength = 256;
    static constexpr int kNoMatch = -1;

    /// A query longer than kMaxQueryLength matches nothing.
    explicit FuzzyMatcher(const QString &query);
    /// From 0 to 1000, or kNoMatch unless every word matches. An empty query scores 0.
    int score(QStringView text) const;

private:
    QStringList m_words;
    bool m_tooLong = false;
};

} // namespace qd::models
