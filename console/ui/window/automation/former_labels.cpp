// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/automation/former_labels.h"

#include <QRegularExpression>
#include <QResource>
#include <algorithm>

namespace qd::window {
namespace {

constexpr qsizetype kMaxLabelLength = 500;
constexpr qsizetype kMinPartLength = 6;

/// Empty if the rule "former => current" does not apply to `label`.
QString reworded(const QString &label, const QString &former, QString current)
{
    static const QRegularExpression placeholder(R"(\\?%(\d))");
    const QString pattern = QRegularExpression::escape(former).replace(placeholder, "(?<p\\1>.+?)");
    // An accessible name may join several labels.
    const auto match =
        QRegularExpression("^(.*[,:] )??" + pattern + "(?<end>[,:] .*)?$").match(label);
    if (!match.hasMatch() && !(label.contains(u' ') && former.contains(label)))
        return {};
    for (char digit = '1'; digit <= '9'; ++digit) {
        if (const QString value = match.captured(QString("p") + digit); !value.isEmpty())
            current.replace(QString("%") + digit, value);
    }
    // Where a value is unknown, the longest fixed part stands for the label.
    const QStringList parts =
        (match.captured(1) + current + match.captured("end")).split(placeholder);
    const QString longest = std::ranges::max(parts, {}, &QString::size);
    return parts.size() == 1 || longest.size() >= kMinPartLength ? longest : QString();
}

} // namespace

QStringList currentLabels(const QString &text)
{
    static const QStringList rules =
        QString::fromUtf8(QResource(":/quarterdeck/former_labels.txt").uncompressedData())
            .split(u'\n');
    static const QRegularExpression line(R"(^([a-z]+(?: [a-z]+)?: )?(.*?)( = .*|(?: \[\w+\])*)$)");
    if (text.size() > kMaxLabelLength)
        return {};
    const auto parts = line.match(text);
    QStringList labels;
    for (const QString &rule : rules) {
        const QStringList sides = rule.split(" => ");
        if (const QString label = reworded(parts.captured(2), sides.first(), sides.value(1));
            !label.isEmpty())
            labels.append(parts.captured(1) + label + parts.captured(3));
    }
    return labels;
}

} // namespace qd::window
