// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/methods/unit_methods.h"

#include "agent/fleet/engine/diagnosis.h"
#include "agent/host/journal/journal_reader.h"
#include "agent/host/systemd/private_files.h"

namespace qd::fleet {

namespace {

constexpr int kStatusLines = 10;

} // namespace

UnitMethods::UnitMethods(Setup setup, Service &service, Route route, QObject *parent)
    : QObject(parent)
    , m_setup(std::move(setup))
    , m_service(service)
    , m_route(std::move(route))
    , m_units(&Unit::name)
{
    connect(&service, &Service::unitsChanged, this, &UnitMethods::changed);
    const QStringList all = service.unitNames();
    changed(QSet<QString>(all.begin(), all.end()));
}

void UnitMethods::changed(const QSet<QString> &units)
{
    for (const QString &name : units) {
        if (const auto row = m_service.unit(name))
            m_units.set(*row);
        else
            m_units.remove(name);
    }
}

template <class Call>
UnitRegistry::Done UnitMethods::answerWithUnit(const Call &call)
{
    return [this, call](const Result<void> &result) {
        if (!result)
            return call.reply(fail(result.error()));
        if (const auto row = m_service.unit(call->name))
            call.reply(api::UnitReply{*row});
        else
            call.reply(noUnit(call->name)); // destroyed at this very moment
    };
}

void UnitMethods::addTo(rpc::Methods &methods)
{
    rpc::serve(methods, api::kUnitList, this, &UnitMethods::list);
    rpc::serve(methods, api::kUnitSubmit, this, &UnitMethods::submit);
    rpc::serve(methods, api::kUnitDestroy, this, &UnitMethods::destroy);
    rpc::serve(methods, api::kUnitCat, this, &UnitMethods::cat);
    rpc::serve(methods, api::kUnitCheck, this, &UnitMethods::check);
    rpc::serve(methods, api::kUnitExplain, this, &UnitMethods::explain);
    rpc::serve(methods, api::kUnitStatus, this, &UnitMethods::status);
    const auto apply = [this](Verb verb) {
        return [this, verb](const auto &call) {
            m_service.registry().apply(verb, call->name, answerWithUnit(call));
        };
    };
    rpc::serve(methods, api::kUnitLoad, apply(Verb::Load));
    rpc::serve(methods, api::kUnitStart, apply(Verb::Start));
    rpc::serve(methods, api::kUnitStop, apply(Verb::Stop));
    rpc::serve(methods, api::kUnitRestart, apply(Verb::Restart));
    rpc::serve(methods, api::kUnitUnload, apply(Verb::Unload));
    rpc::serve(methods, api::kUnits, m_units);
}

void UnitMethods::list(const rpc::CallOf<api::kUnitList> &call)
{
    if (!call->names)
        return call.reply(rpc::listingOf(m_units));
    api::Listing<Unit> listing{m_units.revision(), {}};
    for (const QString &name : *call->names) {
        if (const auto row = m_units.value(name))
            listing.items.append(*row);
    }
    call.reply(listing);
}

void UnitMethods::submit(const rpc::CallOf<api::kUnitSubmit> &call)
{
    m_service.registry().submit(
        call->name, call->text, {call->replace, call->known}, answerWithUnit(call));
}

void UnitMethods::destroy(const rpc::CallOf<api::kUnitDestroy> &call)
{
    m_service.registry().destroy(call->name, call);
}

void UnitMethods::cat(const rpc::CallOf<api::kUnitCat> &call)
{
    const auto text = m_service.text(call->name);
    const auto row = m_service.unit(call->name);
    if (text && row)
        call.reply(api::UnitSource{*text, row->hash});
    else
        call.reply(noUnit(call->name));
}

void UnitMethods::check(const rpc::CallOf<api::kUnitCheck> &call)
{
    const QString text = call->text;
    if (text.size() > kMostText) {
        call.reply(fail(acceptable(call->name, text).error()));
        return;
    }
    const auto found = diagnose(call->name, text, m_service.state().hasSystemd());
    call.reply(api::UnitDiagnostics{found});
}

void UnitMethods::explain(const rpc::CallOf<api::kUnitExplain> &call)
{
    call.reply(m_service.explain(call->name));
}

void UnitMethods::status(const rpc::CallOf<api::kUnitStatus> &call)
{
    const QString unit = call->name;
    const auto row = m_service.unit(unit);
    // Another agent that asks knows where the unit is; so does one who names this node.
    const bool here = call.caller().identity.kind == security::Identity::Kind::Node ||
                      call.raw()->node() == m_setup.machineId;
    if (!row) {
        call.reply(noUnit(unit));
        return;
    }
    if (row->machineId.isEmpty() && !row->global && !here) {
        call.reply(api::UnitDetails{*row});
        return;
    }
    const auto place = m_service.placeOf(unit);
    if (!here && !place)
        call.reply(fail(place.error()));
    else if (!here && *place != m_setup.machineId)
        m_route(call.raw(), *place);
    else
        statusHere(call, unit);
}

void UnitMethods::statusHere(const rpc::CallOf<api::kUnitStatus> &call, const QString &unit)
{
    const QPointer<UnitMethods> self(this);
    m_service.backend().properties(
        unit, [self, call, unit](const Result<QMap<QString, QString>> &properties) {
            if (!self)
                return;
            if (!properties) {
                Error why = properties.error();
                if (why.code == code::unreachable)
                    why.code = code::nodeUnreachable; // this agent is there, its engine is not
                call.reply(fail(why));
                return;
            }
            const auto row = self->m_service.unit(unit);
            const auto lines =
                JournalReader::lastLines(self->m_setup.journalFolder, unit, kStatusLines);
            const bool isViewer = call.caller().role < security::Role::Operator;
            const auto shown = isViewer ? propertiesForViewer(*properties) : *properties;
            call.reply(api::UnitDetails{row.value_or(Unit{}), shown, lines});
        });
}

} // namespace qd::fleet
