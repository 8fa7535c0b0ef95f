// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QRegularExpression>
#include <functional>
#include <optional>
#include <vector>

namespace qd::models {

/// The filter language of lists (docs/reference/console.md). A row must satisfy every term:
/// `word`, `"a phrase"`, `a|b`, `/regex/`, `!term`, `field:part`, `field=value`, `field!=value`
/// and `field>3` (also `<`, `>=`, `<=`). Case is ignored. If a row has no such field, the term is
/// searched for as text, so that `nginx:1.25` finds an image.
class RowFilter {
public:
    static constexpr qsizetype kMaxLength = 1000; ///< characters
    static constexpr int kMaxRegexSteps = 20'000; ///< of one match

    /// The values of a row's field, or nothing if it has no such field. The name is case-folded.
    using Fields = std::function<std::optional<QStringList>(const QString &name)>;

    /// The default filter matches every row.
    static Result<RowFilter> parse(const QString &text);
    /// The form in which matches() takes a row's text: case-folded UTF-8, one cell per line.
    static QByteArray searchText(const QStringList &cells);
    static QByteArray searchText(const QString &lines);
    /// Whether `text` has only words. Appending to such a filter can only remove rows.
    static bool isPlain(const QString &text);

    bool isEmpty() const { return m_terms.empty(); }
    bool matches(QByteArrayView searchText, const Fields &fields = {}) const;
    /// A regular expression exceeded kMaxRegexSteps. From then on, no row matches.
    bool isTooCostly() const { return m_tooCostly; }
    QStringList fieldNames() const;

private:
    enum class Operator { None, Contains, Equals, Less, LessOrEqual, Greater, GreaterOrEqual };
    struct Term {
        bool negated = false;
        QString field;
        Operator op = Operator::None;
        QStringList values;   ///< alternatives, case-folded
        QByteArrayList texts; ///< the alternatives to look for in the search text
        std::optional<QRegularExpression> regex;
        double number = 0;
    };

    static Result<Term> takeTerm(QStringView &rest);
    bool matchesTerm(const Term &term, QByteArrayView text, const Fields &fields) const;
    bool matchesValue(const Term &term, const QString &value) const;

    std::vector<Term> m_terms;
    mutable bool m_tooCostly = false;
};

} // namespace qd::models
