// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/workload_output.h"

#include "console/client/api/staleness.h"

#include <QRegularExpression>

namespace qd::cli {

Option singleOption(const QString &name, const QString &value, const QString &help, QChar letter)
{
    return {.name = name, .value = value, .help = help, .letter = letter, .isGuard = true};
}

Option runtimeOption(const QString &help)
{
    Option option = singleOption("runtime", "RUNTIME", help);
    option.choices = QStringList{"native", "docker"};
    return option;
}

Option anyRuntimeOption(const QString &help)
{
    Option option = runtimeOption(help);
    option.choices.append("rkt");
    return option;
}

QString shortId(const QString &id)
{
    constexpr qsizetype kDigits = 12;
    return id.section(u':', -1).left(kDigits);
}

QString ageText(const QDateTime &time)
{
    if (!time.isValid())
        return {};
    const qint64 seconds = std::max<qint64>(0, time.secsTo(QDateTime::currentDateTimeUtc()));
    return session::durationText(seconds) + QLatin1String(" ago");
}

Cell liveStateCell(const QString &state, Tone tone, bool isStale)
{
    return isStale ? Cell(state + QLatin1String(" (last known)"), Tone::Warning)
                   : Cell(state, tone);
}

void printWarnings(Output &out, const QStringList &warnings)
{
    QStringList causes;
    QHash<QString, QStringList> nodes;
    for (const QString &warning : warnings) {
        const QString head = warning.section(QLatin1String(": "), 0, 0);
        const bool hasNode = head != warning && !head.contains(u' ');
        const QString cause = hasNode ? warning.sliced(head.size() + 2) : warning;
        if (!causes.contains(cause))
            causes.append(cause);
        if (hasNode)
            nodes[cause].append(head);
    }
    for (const QString &cause : std::as_const(causes)) {
        const QString names = nodes.value(cause).join(QLatin1String(", "));
        out.error("Warning: " + visible(names.isEmpty() ? cause : names + ": " + cause));
    }
}

QStringList warningsAbout(const QStringList &warnings, const Node &node, const QList<Node> &all)
{
    static const QRegularExpression separator(QStringLiteral("[ :]"));
    QStringList kept;
    for (const QString &warning : warnings) {
        const QStringList words = warning.split(separator);
        const auto isMentioned = [&words](const Node &each) {
            return words.contains(shownName(each.name, each.id));
        };
        if (std::ranges::none_of(all, isMentioned) || isMentioned(node))
            kept.append(warning);
    }
    return kept;
}

} // namespace qd::cli
