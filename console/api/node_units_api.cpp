// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/api/node_units_api.h"

#include "console/api/snapshot.h"
#include "console/api/unit_web.h"
#include "shared/codec/codec.h"

#include <QCborArray>

namespace qd::session {
namespace {

/// An agent that knows none of this says that there is no such method, or collection.
Error explained(const Error &error)
{
    const bool isUnknown = error.message.contains(QLatin1String("no method")) ||
                           error.message.contains(QLatin1String("no collection"));
    if (error.code != code::notFound || !isUnknown)
        return error;
    return {
        code::unsupported, QStringLiteral("The node's agent is too old for this."), {}, nullptr};
}

/// The rows of another subscription, with its errors explained.
class Explained final : public Subscription {
public:
    explicit Explained(std::unique_ptr<Subscription> rows)
        : m_rows(std::move(rows))
    {
        connect(m_rows.get(), &Subscription::reset, this, &Subscription::reset);
        connect(m_rows.get(), &Subscription::changed, this, &Subscription::changed);
        connect(m_rows.get(), &Subscription::failed, this, [this](const Error &error) {
            Q_EMIT failed(explained(error));
        });
    }
    qint64 revision() const override { return m_rows->revision(); }

private:
    std::unique_ptr<Subscription> m_rows;
};

template <class T>
QFuture<Result<QList<T>>> rowsOf(Client &client, const QString &collection, const QCborMap &params)
{
    return snapshot(client, collection, params)
        .then([](const Result<Snapshot> &all) -> Result<QList<T>> {
            if (!all)
                return fail(explained(all.error()));
            QList<T> out;
            for (const QCborMap &row : all->rows) {
                const auto noun = codec::fromCbor<T>(row);
                if (!noun)
                    return fail(noun.error());
                out.append(*noun);
            }
            return out;
        });
}

Result<NodeUnitDetails> readDetails(const QCborMap &answer)
{
    const auto unit = codec::fromCbor<NodeUnit>(answer.value(QLatin1String("unit")).toMap());
    if (!unit)
        return fail(unit.error());
    const auto lines = codec::listFromCbor<JournalLine>(answer, QStringLiteral("lines"));
    if (!lines)
        return fail(lines.error());
    NodeUnitDetails out{*unit, {}, {}, {}, *lines};
    const QCborMap properties = answer.value(QLatin1String("properties")).toMap();
    for (const auto &pair : properties)
        out.properties.insert(pair.first.toString(), pair.second.toString());
    const auto processes = codec::listFromCbor<NodeProcess>(answer, QStringLiteral("processes"));
    if (!processes)
        return fail(processes.error());
    out.processes = *processes;
    // An agent that is a little older does not tell it.
    if (const auto use = codec::fromCbor<UnitUse>(answer.value(QLatin1String("use")).toMap()))
        out.use = *use;
    return out;
}

UnitActed readActed(const QCborMap &answer)
{
    UnitActed out;
    out.job = answer.value(QLatin1String("job")).toString();
    out.result = answer.value(QLatin1String("result")).toString();
    out.hasInstall = answer.value(QLatin1String("hasInstall")).toBool(true);
    for (const QCborValue &row : answer.value(QLatin1String("changes")).toArray()) {
        const QCborMap change = row.toMap();
        const auto text = [&change](const char *name) {
            return change.value(QLatin1String(name)).toString();
        };
        out.changes.append(
            QStringList{text("type"), text("path"), text("target")}.join(u' ').trimmed());
    }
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
    QCborMap out{{QStringLiteral("node"), m_nodeId}};
    if (!unit.isEmpty())
        out.insert(QStringLiteral("unit"), unit);
    return out;
}

std::unique_ptr<Subscription>
NodeUnitsApi::watch(const QString &collection, const QString &unit) const
{
    return std::make_unique<Explained>(m_client.subscribe(collection, params(unit)));
}

QFuture<Result<QList<NodeUnit>>> NodeUnitsApi::units() const
{
    return rowsOf<NodeUnit>(m_client, QStringLiteral("nodeUnits"), params());
}

QFuture<Result<QList<NodeJob>>> NodeUnitsApi::jobs() const
{
    return rowsOf<NodeJob>(m_client, QStringLiteral("nodeJobs"), params());
}

QFuture<Result<NodeUnitDetails>> NodeUnitsApi::status(const QString &unit) const
{
    return m_client
        .call(QStringLiteral("nodeunit.status"), {{QStringLiteral("name"), unit}}, options())
        .then([](const Result<QCborMap> &answer) -> Result<NodeUnitDetails> {
            return answer ? readDetails(*answer) : fail(explained(answer.error()));
        });
}

QFuture<Result<QList<UnitLinks>>> NodeUnitsApi::links(const QStringList &units) const
{
    return m_client
        .call(
            QStringLiteral("nodeunit.links"),
            {{QStringLiteral("names"), QCborArray::fromStringList(units)}}, options())
        .then([](const Result<QCborMap> &answer) -> Result<QList<UnitLinks>> {
            if (!answer)
                return fail(explained(answer.error()));
            return codec::listFromCbor<UnitLinks>(*answer, QStringLiteral("items"));
        });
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
    const QCborMap params{
        {QStringLiteral("verb"), verb},
        {QStringLiteral("name"), unit},
        {QStringLiteral("wait"), wait}};
    return m_client.call(QStringLiteral("nodeunit.act"), params, wait ? options(0) : options())
        .then([](const Result<QCborMap> &answer) -> Result<UnitActed> {
            return answer ? Result<UnitActed>(readActed(*answer)) : fail(explained(answer.error()));
        });
}

QFuture<Result<void>> NodeUnitsApi::cancel(const QString &job) const
{
    return m_client
        .call(QStringLiteral("nodeunit.cancel"), {{QStringLiteral("job"), job}}, options())
        .then([](const Result<QCborMap> &answer) -> Result<void> {
            return answer ? Result<void>() : fail(explained(answer.error()));
        });
}

QFuture<Result<void>>
NodeUnitsApi::kill(const QString &unit, const QString &signal, qint32 pid) const
{
    const QCborMap params{
        {QStringLiteral("name"), unit},
        {QStringLiteral("signal"), signal},
        {QStringLiteral("pid"), pid}};
    return m_client.call(QStringLiteral("nodeunit.kill"), params, options())
        .then([](const Result<QCborMap> &answer) -> Result<void> {
            return answer ? Result<void>() : fail(explained(answer.error()));
        });
}

QFuture<Result<void>>
NodeUnitsApi::set(const QString &unit, const QStringList &settings, bool runtime) const
{
    const QCborMap params{
        {QStringLiteral("name"), unit},
        {QStringLiteral("settings"), QCborArray::fromStringList(settings)},
        {QStringLiteral("runtime"), runtime}};
    return m_client.call(QStringLiteral("nodeunit.set"), params, options())
        .then([](const Result<QCborMap> &answer) -> Result<void> {
            return answer ? Result<void>() : fail(explained(answer.error()));
        });
}

std::unique_ptr<ByteStream> NodeUnitsApi::run(const UnitRun &what) const
{
    return m_client.open(QStringLiteral("nodeunit.run"), codec::toCbor(what), options());
}

QFuture<Result<NodeUnitFiles>> NodeUnitsApi::files(const QString &unit) const
{
    return m_client
        .call(QStringLiteral("nodeunit.files"), {{QStringLiteral("name"), unit}}, options())
        .then([](const Result<QCborMap> &answer) -> Result<NodeUnitFiles> {
            if (!answer)
                return fail(explained(answer.error()));
            const auto files = codec::listFromCbor<UnitText>(*answer, QStringLiteral("files"));
            const auto text = [&answer](const char *name) {
                return codec::fromCbor<UnitText>(answer->value(QLatin1String(name)).toMap());
            };
            const auto dropIn = text("override");
            const auto full = text("full");
            if (!files || !dropIn || !full)
                return fail(!files ? files.error() : !dropIn ? dropIn.error() : full.error());
            return NodeUnitFiles{
                answer->value(QLatin1String("name")).toString(), *files, *dropIn, *full};
        });
}

QFuture<Result<UnitText>> NodeUnitsApi::save(const Save &what) const
{
    const QCborMap params{
        {QStringLiteral("name"), what.unit},
        {QStringLiteral("full"), what.full},
        {QStringLiteral("text"), what.text},
        {QStringLiteral("sum"), what.sum},
        {QStringLiteral("reload"), what.reload}};
    return m_client.call(QStringLiteral("nodeunit.save"), params, options())
        .then([](const Result<QCborMap> &answer) -> Result<UnitText> {
            if (!answer)
                return fail(explained(answer.error()));
            return codec::fromCbor<UnitText>(answer->value(QLatin1String("file")).toMap());
        });
}

} // namespace qd::session
