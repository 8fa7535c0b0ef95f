// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/store_answer.h"

#include "console/cli/core/output.h"
#include "shared/formats/codec/codec.h"

namespace qd::cli {
namespace {

const QString kIfValue = QStringLiteral("if-value");
const QString kIfIndex = QStringLiteral("if-index");

} // namespace

QList<Option> conditionOptions()
{
    Option ifValue{kIfValue, "VALUE", "only if the current value is VALUE, which cannot be empty"};
    Option ifIndex{kIfIndex, "INDEX", "only if the key's modified index is INDEX", {}, {}, true};
    ifValue.isGuard = ifIndex.isGuard = true;
    return {ifValue, ifIndex};
}

QString conditionConflict(const Values &values)
{
    if (values.number(kIfIndex, 1) == 0)
        return QStringLiteral("--if-index must be at least 1. To require a new key, use --create.");
    const bool compares = values.has(kIfValue) || values.has(kIfIndex);
    for (const QString &other : {QStringLiteral("create"), QStringLiteral("dir")}) {
        if (compares && values.has(other))
            return QStringLiteral("--%1 cannot be combined with --if-value or --if-index.")
                .arg(other);
    }
    return {};
}

session::StoreWrite conditionsOf(const Values &values)
{
    session::StoreWrite out;
    out.key = values.text(QStringLiteral("KEY"));
    if (values.has(kIfValue))
        out.prevValue = values.text(kIfValue).toUtf8();
    if (values.has(kIfIndex))
        out.prevIndex = values.number(kIfIndex, 0);
    return out;
}

QJsonObject answerJson(const session::StoreAnswer &answer)
{
    return eventJson({answer.action, answer.entry, answer.previous, answer.index});
}

QJsonObject eventJson(const session::StoreEvent &event)
{
    QJsonObject out{
        {QStringLiteral("action"), event.action},
        {QStringLiteral("entry"), codec::toJson(event.entry)},
        {QStringLiteral("index"), event.index}};
    if (event.previous)
        out.insert(QStringLiteral("previous"), codec::toJson(*event.previous));
    return out;
}

QString historyNote(const session::StoreHistory &history)
{
    if (history.from == 0)
        return QStringLiteral("The store has no events yet.");
    return QStringLiteral("The history covers indexes %1 to %2.").arg(history.from).arg(history.to);
}

QString shownOnTerminal(const QByteArray &value)
{
    QStringList lines = QString::fromUtf8(value).split(QLatin1Char('\n'));
    for (QString &line : lines)
        line = visible(line);
    return lines.join(QLatin1Char('\n'));
}

} // namespace qd::cli
