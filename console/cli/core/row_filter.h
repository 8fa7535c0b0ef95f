// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonArray>
#include <QRegularExpression>
#include <QStringList>

namespace qd::cli {

/// The terms of --filter. A row must match all of them; case is ignored.
class RowFilter {
public:
    /// A term is TEXT, !TEXT, FIELD=VALUE, FIELD!=VALUE, FIELD~REGEX or FIELD!~REGEX.
    static Result<RowFilter> parse(const QStringList &terms);

    /// Fields are column headings. A field that is not among them is an error.
    Result<void> checkColumns(const QStringList &headings) const;
    bool matches(const QStringList &headings, const QStringList &cells) const;
    /// Fields are paths such as "metadata.name". A field that no item has is an error.
    Result<QJsonArray> select(const QJsonArray &items) const;

private:
    struct Term {
        QString field; ///< empty: any
        QRegularExpression pattern;
        bool isNegated = false;
    };
    QList<Term> m_terms;
};

} // namespace qd::cli
