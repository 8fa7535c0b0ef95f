// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/resources.h"

#include "agent/fleet/http/json_fields.h"
#include "agent/fleet/http/page.h"
#include "agent/fleet/http/unit_request.h"

namespace qd::fleet::v1 {

namespace {

/// How the state of a global unit is told: each of its machines has one of its own.
enum class OfGlobal { Inactive, Left };

QByteArray listJson(const char *name, const QByteArrayList &items, const Range &rows)
{
    const QByteArray next = rows.next ? pageToken(*rows.next) : QByteArray();
    // "machines" and "nextPageToken", but "nextPageToken" and "states".
    const bool nameFirst = qstrcmp(name, "nextPageToken") < 0;
    JsonFields out;
    if (nameFirst)
        out.list(name, items);
    out.text("nextPageToken", QString::fromLatin1(next));
    if (!nameFirst)
        out.list(name, items);
    return out.json();
}

QByteArrayList optionsOf(const ClusterState &state, const ClusterState::Job &job)
{
    QByteArrayList out;
    const unitfile::UnitFile file =
        unitfile::parse(state.text(job.hash).value_or(QString()).toUtf8());
    for (const unitfile::Option &option : file.options)
        out.append(JsonFields()
                       .text("name", option.name)
                       .text("section", option.section)
                       .text("value", option.value)
                       .json());
    return out;
}

QByteArray unitJson(
    const ClusterState &state, const QString &name, OfGlobal ofGlobal, bool wasJustStopped = false)
{
    const ClusterState::Job &job = *state.job(name);
    // A job that has ended well stays launched, also when its machine is gone.
    const Unit::Target current =
        state.resultOf(name) != nullptr || (wasJustStopped && job.desired == Unit::Target::Loaded)
            ? Unit::Target::Launched
            : currentState(job.target, job.states.contains(job.target), job.launchedOn);
    const bool tellsState = !job.need.global || ofGlobal == OfGlobal::Inactive;
    return JsonFields()
        .text("currentState", tellsState ? wordOf(current) : QString())
        .text("desiredState", wordOf(job.desired))
        .text("machineID", job.target)
        .text("name", name)
        .list("options", optionsOf(state, job))
        .json();
}

QByteArray stateJson(const QString &unit, const QString &machineId, const StateDocument &state)
{
    return JsonFields()
        .text("hash", state.unitHash)
        .text("machineID", machineId)
        .text("name", unit)
        .text("systemdActiveState", state.activeState)
        .text("systemdLoadState", state.loadState)
        .text("systemdSubState", state.subState)
        .json();
}

} // namespace

QByteArray machinesJson(const ClusterState &state, int page)
{
    const QStringList ids = state.machineIds();
    const Range rows = rowsOf(page, ids.size());
    QByteArrayList items;
    for (qsizetype i = rows.first; i < rows.end; ++i) {
        const MachineDocument machine = state.machines().value(ids[i]);
        items.append(JsonFields()
                         .text("id", machine.id)
                         .map("metadata", state.metadataOf(machine))
                         .text("primaryIP", machine.publicIp)
                         .json());
    }
    return listJson("machines", items, rows);
}

QByteArray unitsJson(const ClusterState &state, int page)
{
    const QStringList names = state.unitNames();
    const Range rows = rowsOf(page, names.size());
    QByteArrayList items;
    for (qsizetype i = rows.first; i < rows.end; ++i)
        items.append(unitJson(state, names[i], OfGlobal::Inactive));
    return listJson("units", items, rows);
}

std::optional<QByteArray>
unitJson(const ClusterState &state, const QString &name, bool wasJustStopped)
{
    if (state.job(name) == nullptr)
        return std::nullopt;
    return unitJson(state, name, OfGlobal::Left, wasJustStopped);
}

QByteArray statesJson(const ClusterState &state, const StateFilter &filter, int page)
{
    const auto keys = state.stateKeys({filter.unit, filter.machineId});
    const Range rows = rowsOf(page, keys.size());
    QByteArrayList items;
    for (qsizetype i = rows.first; i < rows.end; ++i) {
        const auto &[unit, machineId] = keys[i];
        items.append(stateJson(unit, machineId, state.job(unit)->states.value(machineId)));
    }
    return listJson("states", items, rows);
}

std::optional<QByteArray> stateJson(const ClusterState &state, const QString &name)
{
    const ClusterState::Job *job = state.job(name);
    const StateDocument *const result = state.resultOf(name);
    if (job != nullptr && job->states.isEmpty() && result != nullptr)
        return stateJson(name, result->machineId, *result);
    if (job == nullptr || job->states.isEmpty())
        return std::nullopt;
    const auto there = job->states.constFind(job->target);
    const auto told = there != job->states.constEnd() ? there : job->states.constBegin();
    return stateJson(name, told.key(), *told);
}

} // namespace qd::fleet::v1
