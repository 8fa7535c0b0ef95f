// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/ui/window/automation/former_labels.h"

#include <QRegularExpression>
#include <QResource>
#include <algorithm>

namespace qd::window {
namespace {

constexpr qsizetype kMaxLabelLength = 500;
constexpr qsizetype kMinPartLength = 6;

const QStringList &formerRules()
{
    static const QStringList rules =
        QString::fromUtf8(QResource(":/quarterdeck/former_labels.txt").uncompressedData())
            .split(u'\n');
    return rules;
}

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
    static const QRegularExpression line(R"(^([a-z]+(?: [a-z]+)?: )?(.*?)( = .*|(?: \[\w+\])*)$)");
    if (text.size() > kMaxLabelLength)
        return {};
    const auto parts = line.match(text);
    QStringList labels;
    for (const QString &rule : formerRules()) {
        if (rule.startsWith(u'#') || rule.startsWith(u"click "))
            continue;
        const QStringList sides = rule.split(" => ");
        if (const QString label = reworded(parts.captured(2), sides.first(), sides.value(1));
            !label.isEmpty())
            labels.append(parts.captured(1) + label + parts.captured(3));
    }
    return labels;
}

QList<QStringList> currentActs(const QString &act)
{
    QList<QStringList> sequences;
    for (const QString &rule : formerRules()) {
        const QString former = rule.section(" => ", 0, 0);
        const QString start = former.section("%1", 0, 0), end = former.section("%1", 1);
        if (rule.startsWith(u"click ") && act.startsWith(start) && act.endsWith(end)) {
            const QString value = act.mid(start.size(), act.size() - start.size() - end.size());
            sequences.append(rule.section(" => ", 1).split("; ").replaceInStrings("%1", value));
        }
    }
    return sequences;
}

bool usesGoToMenu(const QStringList &nextLines)
{
    // B and G are left out, because they were the Fleet view's own keys.
    static const QRegularExpression choice("^((key|type) [ac-fh-zAC-FH-Z]|await .*Go to)$");
    static const QRegularExpression input("^(key|type|click|go) ");
    bool hasWaited = false;
    for (const QString &line : nextLines) {
        if (line.contains(choice) || line.endsWith(u" #goToMenu"))
            return true;
        if (line.contains(input))
            return !hasWaited && line.startsWith(u"key Esc");
        hasWaited |= line.startsWith(u"await ") || line.startsWith(u"gone ");
    }
    return false;
}

} // namespace qd::window
