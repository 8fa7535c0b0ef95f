// SPDX-License-Identifier: GPL-3.0-or-later
#include "node_unit_models.h"

#include "shared/base/string_utils.h"
#include "shared/formats/unitfile/unit_name.h"

#include <QCoreApplication>
#include <QLocale>

namespace qd::models {
namespace {

QString momentText(const QDateTime &when)
{
    if (!when.isValid())
        return {};
    return when.toLocalTime().toString(QCoreApplication::translate("Dates", "d MMM, HH:mm:ss"));
}

/// Of a socket that hands each connection to a service of its own.
QString acceptedText(const NodeUnit &unit)
{
    if (unit.accepted == 0)
        return {};
    return NodeUnitsModel::tr("%1 (%2 open)").arg(unit.accepted).arg(unit.connections);
}

double shareUsed(const NodeUnit &unit)
{
    return unit.size > 0 ? double(unit.used) / double(unit.size) : -1;
}

QString usedText(const NodeUnit &unit)
{
    if (unit.size <= 0)
        return {};
    return QStringLiteral("%1 %").arg(qRound(shareUsed(unit) * 100));
}

QString sizeText(const NodeUnit &unit)
{
    return unit.size > 0 ? formatSize(unit.size) : QString();
}

std::vector<Column<NodeUnit>> unitColumns()
{
    return {
        {[](const NodeUnit &u) { return u.activeState; }},
        {[](const NodeUnit &u) { return u.name; },
         [](const NodeUnit &a, const NodeUnit &b) { return a.name.compare(b.name); }},
        {[](const NodeUnit &u) { return u.subState; }},
        {[](const NodeUnit &u) { return u.fileState; }},
        {[](const NodeUnit &u) { return u.job; }},
        {[](const NodeUnit &u) { return momentText(u.nextElapse); },
         compareBy<&NodeUnit::nextElapse>, false},
        {[](const NodeUnit &u) { return momentText(u.since); }, compareBy<&NodeUnit::since>, false},
        {[](const NodeUnit &u) { return u.description; },
         [](const NodeUnit &a, const NodeUnit &b) { return a.description.compare(b.description); }},
        {[](const NodeUnit &u) { return u.listens.join(QStringLiteral(", ")); }},
        {[](const NodeUnit &u) { return u.triggers.join(QStringLiteral(", ")); }, nullptr, false},
        {acceptedText, compareBy<&NodeUnit::accepted>, false},
        {[](const NodeUnit &u) { return u.where; }},
        {[](const NodeUnit &u) { return u.what; }},
        {[](const NodeUnit &u) { return u.fileSystem; }},
        {sizeText, compareBy<&NodeUnit::size>, false},
        {usedText,
         [](const NodeUnit &a, const NodeUnit &b) {
             return compareValues(shareUsed(a), shareUsed(b));
         },
         false}};
}

std::vector<Column<NodeJob>> jobColumns()
{
    return {
        {[](const NodeJob &j) { return j.state; }},
        {[](const NodeJob &j) { return j.unit; }},
        {[](const NodeJob &j) { return j.type; }},
        {[](const NodeJob &j) { return j.waitsFor.join(QStringLiteral(", ")); }},
        {[](const NodeJob &j) { return j.id; },
         [](const NodeJob &a, const NodeJob &b) {
             return compareValues(a.id.toInt(), b.id.toInt());
         }}};
}

} // namespace

Tone::Value toneOf(const NodeUnit &unit)
{
    if (unit.activeState == QLatin1String("failed"))
        return Tone::Bad;
    if (unit.loadState == QLatin1String("error") || unit.loadState == QLatin1String("bad-setting"))
        return Tone::Warn;
    if (unit.activeState == QLatin1String("active"))
        return Tone::Good;
    return unit.activeState.endsWith(QLatin1String("ing")) ? Tone::Busy : Tone::Neutral;
}

Tone::Value toneOf(const NodeJob &job)
{
    return job.state == QLatin1String("running") ? Tone::Busy : Tone::Neutral;
}

NodeUnitsModel::NodeUnitsModel(QObject *parent)
    : LiveTableModel<NodeUnit>(&NodeUnit::name, QLatin1String("name"), unitColumns(), parent)
{
    sortBy(Name, false);
}

bool NodeUnitsModel::allows(const QVariantMap &unit, const QString &verb) const
{
    if (unit.isEmpty())
        return false;
    const auto word = [&unit](const char *name) {
        return unit.value(QLatin1String(name)).toString();
    };
    const QString active = word("activeState");
    const bool rests = active == QLatin1String("inactive") || active == QLatin1String("failed");
    const QString file = word("fileState");
    const bool masked = file.startsWith(QLatin1String("masked"));
    const bool isTemplate = unitfile::nameKind(word("name")) == unitfile::NameKind::Template;
    if (verb == QLatin1String("start"))
        return rests && !masked && !isTemplate;
    if (verb == QLatin1String("stop") || verb == QLatin1String("reload"))
        return !rests;
    if (verb == QLatin1String("restart"))
        return !masked && !rests;
    if (verb == QLatin1String("reset-failed"))
        return active == QLatin1String("failed");
    if (verb == QLatin1String("enable"))
        return file == QLatin1String("disabled");
    if (verb == QLatin1String("disable"))
        return file.startsWith(QLatin1String("enabled"));
    if (verb == QLatin1String("unmask"))
        return masked;
    return verb == QLatin1String("mask") && !masked && !file.isEmpty();
}

NodeJobsModel::NodeJobsModel(QObject *parent)
    : LiveTableModel<NodeJob>(&NodeJob::id, QLatin1String("id"), jobColumns(), parent)
{
    sortBy(Id, false);
}

} // namespace qd::models
