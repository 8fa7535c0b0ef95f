// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/row_filter.h"

#include "shared/base/invalid.h"

#include <QJsonObject>
#include <algorithm>

namespace qd::cli {
namespace {

/// "LAST SEEN" may be written as "last-seen".
bool isSameField(QString heading, QString field)
{
    return heading.replace(u' ', u'-').compare(field.replace(u' ', u'-'), Qt::CaseInsensitive) == 0;
}

/// Appends each scalar with its path. The elements of an array share the array's path.
void flattenJson(
    const QJsonValue &value, const QString &path, QStringList &paths, QStringList &cells)
{
    const QJsonObject object = value.toObject();
    const QJsonArray array = value.toArray();
    for (auto it = object.begin(); it != object.end(); ++it)
        flattenJson(it.value(), path.isEmpty() ? it.key() : path + u'.' + it.key(), paths, cells);
    for (const auto &element : array)
        flattenJson(element, path, paths, cells);
    if (object.isEmpty() && array.isEmpty()) {
        paths.append(path);
        cells.append(value.toVariant().toString());
    }
}

} // namespace

Result<RowFilter> RowFilter::parse(const QStringList &terms)
{
    static const QRegularExpression comparison(R"(\A([A-Za-z][\w ./-]*)(!?)([=~])(.*)\z)");
    RowFilter filter;
    for (const QString &text : terms) {
        if (text.isEmpty() || text == u"!")
            return fail(code::badInput, "--filter cannot be empty");
        const QRegularExpressionMatch parts = comparison.match(text);
        Term term{parts.captured(1), {}, text.startsWith(u'!') || parts.captured(2) == u"!"};
        QString pattern = parts.captured(4);
        if (!parts.hasMatch())
            pattern = QRegularExpression::escape(text.mid(term.isNegated ? 1 : 0));
        else if (parts.captured(3) == u"=")
            pattern = QRegularExpression::anchoredPattern(QRegularExpression::escape(pattern));
        term.pattern = QRegularExpression(pattern, QRegularExpression::CaseInsensitiveOption);
        if (!term.pattern.isValid())
            return invalid(QStringLiteral("Invalid --filter \"%1\": %2")
                               .arg(text, term.pattern.errorString()));
        filter.m_terms.append(term);
    }
    return filter;
}

Result<void> RowFilter::checkColumns(const QStringList &headings) const
{
    for (const Term &term : m_terms) {
        const auto isNamed = [&term](const QString &name) { return isSameField(name, term.field); };
        if (!term.field.isEmpty() && std::ranges::none_of(headings, isNamed))
            return invalid(QStringLiteral("Unknown field \"%1\" in --filter. Available: %2")
                               .arg(term.field, headings.join(", ")));
    }
    return {};
}

bool RowFilter::matches(const QStringList &headings, const QStringList &cells) const
{
    return std::ranges::all_of(m_terms, [&](const Term &term) {
        for (qsizetype i = 0; i < cells.size(); ++i) {
            if ((term.field.isEmpty() || isSameField(headings.at(i), term.field)) &&
                term.pattern.match(cells.at(i)).hasMatch())
                return !term.isNegated;
        }
        return term.isNegated;
    });
}

Result<QJsonArray> RowFilter::select(const QJsonArray &items) const
{
    if (m_terms.isEmpty() || items.isEmpty())
        return items;
    QJsonArray selected;
    QStringList allPaths;
    for (const auto &item : items) {
        QStringList paths;
        QStringList cells;
        flattenJson(item, {}, paths, cells);
        if (matches(paths, cells))
            selected.append(item);
        allPaths += paths;
        allPaths.removeDuplicates();
    }
    return checkColumns(allPaths).map([&selected] { return selected; });
}

} // namespace qd::cli
