// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/update_output.h"

#include <QMetaEnum>

namespace qd::cli {
namespace {

/// "RolledBack" becomes "rolled back".
template <class Enum>
QString enumWords(Enum value)
{
    QString words;
    for (const QChar letter : QString(QMetaEnum::fromType<Enum>().valueToKey(int(value))))
        words += letter.isUpper() ? u' ' + QString(letter.toLower()) : QString(letter);
    return words.trimmed();
}

} // namespace

Applet makeApplet(
    const QString &name, const QString &summary, const QList<Argument> &arguments,
    const QString &example, const std::function<void(Invocation &)> &run)
{
    Applet applet;
    applet.words = name.split(u' ');
    applet.summary = summary;
    applet.arguments = arguments;
    applet.examples = QStringList{("qdctl " + name + u' ' + example).trimmed()};
    applet.run = run;
    return applet;
}

Option numberOption(const QString &name, const QString &value, const QString &help)
{
    Option option = singleOption(name, value, help);
    option.number = true;
    return option;
}

std::optional<QString> optionalText(const Invocation &run, const QString &name)
{
    return run.values().has(name) ? std::optional(run.values().text(name)) : std::nullopt;
}

Cell updateStateCell(const NodeUpdate &node)
{
    using State = NodeUpdate::State;
    if (node.stale && node.version.isEmpty())
        return {"unknown", Tone::Warning};
    QString text = enumWords(node.state);
    Tone tone = Tone::Warning;
    if (node.state == State::Downloading && node.totalBytes > 0)
        text += QStringLiteral(" %1%").arg(node.doneBytes * 100 / node.totalBytes);
    else if (node.state == State::UpToDate)
        tone = Tone::Good;
    else if (node.state == State::Idle || node.state == State::Packages)
        tone = Tone::Plain;
    else if (
        node.state == State::RolledBack || node.state == State::Failed ||
        node.state == State::ServerUnreachable)
        tone = Tone::Bad;
    return liveStateCell(text, tone, node.stale);
}

Cell rolloutStateCell(const UpdateGroup &group)
{
    using State = UpdateGroup::State;
    if (group.cancelled)
        return {"cancelled", Tone::Warning};
    return {
        enumWords(group.state), group.state == State::Halted     ? Tone::Bad
                                : group.state == State::Complete ? Tone::Good
                                : group.state == State::Idle     ? Tone::Plain
                                                                 : Tone::Warning};
}

QString rolloutText(const UpdateGroup &group)
{
    if (group.targetVersion.isEmpty())
        return visible(QStringLiteral("Group %1: %2, with no target version.")
                           .arg(group.name, enumWords(group.state)));
    return visible(QStringLiteral("Rollout of %1%2 to %3: %4, %5 of %6 updated. %7")
                       .arg(
                           group.targetVersion, group.pinnedVersion.isEmpty() ? "" : " (pinned)",
                           group.name, enumWords(group.state), QString::number(group.updated),
                           QString::number(group.instances), group.reason)
                       .trimmed());
}

} // namespace qd::cli
