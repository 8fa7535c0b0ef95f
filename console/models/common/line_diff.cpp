// SPDX-License-Identifier: GPL-3.0-or-later
#include "line_diff.h"

#include <QStringList>
#include <vector>

namespace qd::models {
namespace {

/// Larger changes are shown as one block: nobody reads them line by line.
constexpr qsizetype kMostCells = 4'000'000;

QStringList linesOf(const QString &text)
{
    if (text.isEmpty())
        return {};
    QStringList out = text.split(u'\n');
    if (out.last().isEmpty())
        out.removeLast(); // the end of the last line begins no other
    return out;
}

/// How long the longest common sequence of the two lists' ends is, for each pair of ends.
class CommonLengths {
public:
    CommonLengths(const QStringList &a, const QStringList &b)
        : m_width(b.size() + 1)
        , m_cells(size_t((a.size() + 1) * m_width), 0)
    {
        for (qsizetype i = a.size() - 1; i >= 0; --i) {
            for (qsizetype j = b.size() - 1; j >= 0; --j)
                m_cells[size_t(i * m_width + j)] =
                    a.at(i) == b.at(j) ? at(i + 1, j + 1) + 1 : qMax(at(i + 1, j), at(i, j + 1));
        }
    }
    int at(qsizetype i, qsizetype j) const { return m_cells[size_t(i * m_width + j)]; }

private:
    qsizetype m_width;
    std::vector<int> m_cells;
};

} // namespace

QList<DiffLine> diffLines(const QString &before, const QString &after)
{
    QStringList a = linesOf(before);
    QStringList b = linesOf(after);
    qsizetype head = 0;
    while (head < a.size() && head < b.size() && a.at(head) == b.at(head))
        ++head;
    qsizetype tail = 0;
    while (tail < a.size() - head && tail < b.size() - head &&
           a.at(a.size() - 1 - tail) == b.at(b.size() - 1 - tail))
        ++tail;
    const QStringList all = b;
    a = a.mid(head, a.size() - head - tail);
    b = b.mid(head, b.size() - head - tail);

    QList<DiffLine> out;
    for (int i = 0; i < int(head); ++i)
        out.append({DiffLine::Same, i + 1, i + 1, all.at(i)});
    const bool isSmall = a.size() * b.size() <= kMostCells;
    const CommonLengths common(isSmall ? a : QStringList(), isSmall ? b : QStringList());
    qsizetype i = 0;
    qsizetype j = 0;
    while (i < a.size() || j < b.size()) {
        const bool hasBoth = i < a.size() && j < b.size();
        if (hasBoth && isSmall && a.at(i) == b.at(j)) {
            out.append({DiffLine::Same, int(head + i + 1), int(head + j + 1), b.at(j)});
            ++i;
            ++j;
        } else if (
            i < a.size() && (!hasBoth || !isSmall || common.at(i + 1, j) >= common.at(i, j + 1))) {
            out.append({DiffLine::Removed, int(head + i + 1), 0, a.at(i)});
            ++i;
        } else {
            out.append({DiffLine::Added, 0, int(head + j + 1), b.at(j)});
            ++j;
        }
    }
    for (qsizetype left = tail; left > 0; --left)
        out.append(
            {DiffLine::Same, int(head + a.size() + tail - left + 1), int(all.size() - left + 1),
             all.at(all.size() - left)});
    return out;
}

QList<DiffLine> folded(const QList<DiffLine> &lines, int around)
{
    std::vector<bool> isShown(size_t(lines.size()), false);
    for (qsizetype at = 0; at < lines.size(); ++at) {
        if (lines.at(at).kind == DiffLine::Same)
            continue;
        for (qsizetype near = qMax<qsizetype>(0, at - around);
             near <= qMin(lines.size() - 1, at + around); ++near)
            isShown[size_t(near)] = true;
    }
    QList<DiffLine> out;
    for (qsizetype at = 0; at < lines.size(); ++at) {
        if (isShown[size_t(at)]) {
            out.append(lines.at(at));
            continue;
        }
        if (out.isEmpty() || out.last().kind != DiffLine::Gap)
            out.append({DiffLine::Gap, 0, 0, {}});
        ++out.last().before;
        ++out.last().after;
    }
    return out;
}

QVariantList toRows(const QList<DiffLine> &lines)
{
    static const QStringList kinds{
        QStringLiteral("same"), QStringLiteral("removed"), QStringLiteral("added"),
        QStringLiteral("gap")};
    QVariantList out;
    for (const DiffLine &line : lines)
        out.append(QVariantMap{
            {QStringLiteral("kind"), kinds.at(line.kind)},
            {QStringLiteral("before"), line.before},
            {QStringLiteral("after"), line.after},
            {QStringLiteral("text"), line.text}});
    return out;
}

} // namespace qd::models
