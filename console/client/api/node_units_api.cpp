// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/node_units_api.h"

#include "console/client/api/snapshot.h"
#include "console/client/api/unit_web.h"
#include "console/client/session/calls.h"
#include "shared/formats/codec/codec.h"

namespace qd::session {
namespace {

template <class T>
QFuture<Result<QList<T>>> rowsOf(Client &client, const QString &collection, const QCborMap &params)
{
    return snapshot(client, collection, params)
        .then([](const Result<Snapshot> &all) -> Result<QList<T>> {
            auto listing = decodeSnapshot<T>(all);
            if (!listing)
                return fail(listing.error());
            return std::move(listing->items);
        });
}

UnitActed readActed(const api::UnitActionResult &acted)
{
    UnitActed out;
    out.job = acted.job.value_or(QString());
    out.result = acted.result.value_or(QString());
    out.hasInstall = acted.hasInstall.value_or(true);
    for (const api::UnitFileChange &change : acted.changes.value_or(QList<api::UnitFileChange>()))
        out.changes.append(
            QStringList{change.type, change.path, change.target}.join(u' ').trimmed());
    return out;
}

using Links = Result<QList<UnitLinks>>;

QFuture<Links>
readLinks(const NodeUnitsApi &api, const QStringList &left, const QList<UnitLinks> &found)
{
    if (left.isEmpty())
        return QtFuture::makeReadyFuture(Links(found));
    return api.links(left.mid(0, NodeUnitsApi::kMostLinks))
        .then([api, left, found](const Links &more) {
            return more ? readLinks(api, left.mid(NodeUnitsApi::kMostLinks), found + *more)
                        : QtFuture::makeReadyFuture(Links(more));
        })
        .unwrap();
}

} // namespace

QCborMap NodeUnitsApi::params(const QString &unit) const
{
    return api::toMap(
        api::NodeUnitScope{m_nodeId, unit.isEmpty() ? std::nullopt : std::optional(unit)});
}

std::unique_ptr<Subscription>
NodeUnitsApi::watch(const QString &collection, const QString &unit) const
{
    return m_client.subscribe(collection, params(unit));
}

QFuture<Result<QList<NodeUnit>>> NodeUnitsApi::units() const
{
    return rowsOf<NodeUnit>(m_client, api::kNodeUnits.name, params());
}

QFuture<Result<QList<NodeJob>>> NodeUnitsApi::jobs() const
{
    return rowsOf<NodeJob>(m_client, api::kNodeJobs.name, params());
}

QFuture<Result<NodeUnitDetails>> NodeUnitsApi::status(const QString &unit) const
{
    return call(m_client, api::kNodeUnitStatus, {unit}, options());
}

QFuture<Result<QList<UnitLinks>>> NodeUnitsApi::links(const QStringList &units) const
{
    return mapResult(
        call(m_client, api::kNodeUnitLinks, {units}, options()), &api::Items<UnitLinks>::items);
}

QFuture<Result<QList<UnitLinks>>> NodeUnitsApi::allLinks(const QString &also) const
{
    return units()
        .then([api = *this](const Result<QList<NodeUnit>> &units) {
            if (!units)
                return QtFuture::makeReadyFuture(Links(fail(units.error())));
            QStringList names;
            for (const NodeUnit &unit : *units) {
                if (!unit.loadState.isEmpty())
                    names.append(unit.name);
            }
            return readLinks(api, names, {});
        })
        .unwrap()
        .then([api = *this, also](const Links &all) {
            if (!all || also.isEmpty())
                return QtFuture::makeReadyFuture(Links(all));
            // An engine forgets what nobody needs, and reads it again when it is asked for it.
            const UnitWeb web(*all);
            return readLinks(
                api, web.contains(web.unitOf(also)) ? QStringList() : QStringList(also), *all);
        })
        .unwrap();
}

QFuture<Result<UnitActed>>
NodeUnitsApi::act(const QString &verb, const QString &unit, bool wait) const
{
    return mapResult(
        call(m_client, api::kNodeUnitAct, {verb, unit, wait}, wait ? options(0) : options()),
        readActed);
}

QFuture<Result<void>> NodeUnitsApi::cancel(const QString &job) const
{
    return call(m_client, api::kNodeUnitCancel, {job}, options());
}

QFuture<Result<void>>
NodeUnitsApi::kill(const QString &unit, const QString &signal, qint32 pid) const
{
    return call(m_client, api::kNodeUnitKill, {unit, signal, pid}, options());
}

QFuture<Result<void>>
NodeUnitsApi::set(const QString &unit, const QStringList &settings, bool runtime) const
{
    return call(m_client, api::kNodeUnitSet, {unit, settings, runtime}, options());
}

std::unique_ptr<ByteStream> NodeUnitsApi::run(const UnitRun &what) const
{
    return openStream(m_client, api::kNodeUnitRun, what, options());
}

QFuture<Result<NodeUnitFiles>> NodeUnitsApi::files(const QString &unit) const
{
    return mapResult(
        call(m_client, api::kNodeUnitFiles, {unit}, options()), [](const api::UnitFiles &all) {
            return NodeUnitFiles{all.name, all.files, all.override, all.full};
        });
}

QFuture<Result<UnitText>> NodeUnitsApi::save(const Save &what) const
{
    return mapResult(
        call(
            m_client, api::kNodeUnitSave, {what.unit, what.full, what.text, what.sum, what.reload},
            options()),
        &api::SavedFile::file);
}

} // namespace qd::session
