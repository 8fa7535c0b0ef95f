// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/http/api.h"

#include "agent/fleet/http/discovery_document.h"
#include "agent/fleet/http/machine_patch.h"
#include "agent/fleet/http/page.h"
#include "agent/fleet/http/resources.h"
#include "agent/fleet/http/unit_request.h"
#include "agent/fleet/scheduler/requirements.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"
#include "shared/formats/codec/codec.h"
#include "shared/net/http/client.h"
#include "shared/net/http/media_type.h"
#include "shared/net/http/url.h"

#include <QUrlQuery>

namespace qd::fleet::v1 {

using http::Method;
using http::Request;

namespace {

constexpr int kUnsupportedMediaType = 415;

/// The tree stands at both places.
constexpr std::array<QLatin1String, 2> kRoots{
    QLatin1String("/fleet/v1"), QLatin1String("/v1-alpha")};

/// The body must say that it is JSON, once.
Result<void> checkContentType(const Request &request)
{
    const auto isType = [](const http::Field &field) {
        return field.name.compare("Content-Type", Qt::CaseInsensitive) == 0;
    };
    const auto count = std::count_if(request.fields.begin(), request.fields.end(), isType);
    if (count != 1)
        return fail(code::badInput, QStringLiteral("expected 1 Content-Type, got %1").arg(count));
    const auto type = http::mediaType(request.field("Content-Type"));
    if (!type || *type != "application/json")
        return fail(
            code::badInput, QStringLiteral("only acceptable Content-Type is application/json"));
    return {};
}

int statusOf(const Error &error)
{
    if (error.code == code::notFound)
        return 404;
    if (error.code == code::badInput)
        return 400;
    return error.code == code::conflict ? 409 : 500;
}

} // namespace

/// `/machines` and its kin. `show`: what lies at the path itself, `showOne`: below it, by name.
struct Api::Resource {
    QLatin1String path;
    Show show;
    Show showOne = nullptr;
};

const QList<Api::Resource> &Api::resources()
{
    static const QList<Resource> all{
        {QLatin1String("/discovery"), &Api::discovery},
        {QLatin1String("/machines"), &Api::machines},
        {QLatin1String("/units"), &Api::units, &Api::unit},
        {QLatin1String("/state"), &Api::states, &Api::state},
        {QLatin1String("/explain"), &Api::explain, &Api::explain}};
    return all;
}

Api::Api(
    QString version, Service &service, store::StoreClient &store, std::function<bool()> inTouch)
    : m_version(std::move(version))
    , m_service(service)
    , m_store(store)
    , m_inTouch(std::move(inTouch))
{
}

void Api::handle(const Request &request, const Reply &reply)
{
    // Who asks at the machine's own socket has no address.
    // A control protocol call has no HTTP client; its certificate and role were already checked.
    if (m_isGuarded() && request.client && !request.client->address().isEmpty())
        return refuse(
            reply, 403,
            QStringLiteral("the store requires authentication, which fleet does not support; use "
                           "the node's local socket"));
    if (!m_service.isReady() || !m_inTouch())
        return refuse(reply, 503, QStringLiteral("fleet server unable to communicate with etcd"));
    const auto path = http::percentDecoded(request.path);
    if (!path)
        return refuse(reply, 400, path.error().message);
    const QString all = QString::fromUtf8(*path);
    for (const QLatin1String root : kRoots) {
        if (all.startsWith(root) && all.size() > root.size() && all[root.size()] == u'/')
            return route(request, all.mid(root.size()), reply);
        if (all == root)
            return refuse(reply, 405);
    }
    refuse(reply, all == QLatin1String("/") ? 405 : 404);
}

void Api::route(const Request &request, const QString &path, const Reply &reply)
{
    for (const Resource &each : resources()) {
        if (path == each.path)
            return (this->*each.show)(request, {}, reply);
        const QString name = path.mid(each.path.size() + 1);
        const bool below = path.startsWith(each.path) && path[each.path.size()] == u'/';
        if (below && each.showOne != nullptr && !name.isEmpty() && !name.contains(u'/'))
            return (this->*each.showOne)(request, name, reply);
    }
    refuse(reply, 404);
}

void Api::discovery(const Request &request, const QString &, const Reply &reply)
{
    if (request.method != Method::Get)
        return refuse(reply, 400, QStringLiteral("only HTTP GET supported against this resource"));
    send(reply, 200, discoveryDocument());
}

void Api::machines(const Request &request, const QString &, const Reply &reply)
{
    if (request.method == Method::Patch)
        return patchMachines(request, reply);
    if (request.method != Method::Get)
        return refuse(
            reply, 405, QStringLiteral("only GET and PATCH supported against this resource"));
    const auto page = pageIn(request.query);
    if (!page)
        return refuse(reply, page.error());
    send(reply, 200, machinesJson(m_service.state(), *page));
}

/// All of it is good before any of it is done.
void Api::patchMachines(const Request &request, const Reply &reply)
{
    const auto changes = readMachinePatch(request.body.toByteArray());
    if (!changes)
        return refuse(reply, changes.error());
    if (changes->isEmpty())
        return send(reply, 204);
    const Keys &keys = m_service.state().keys();
    const auto left = std::make_shared<qsizetype>(changes->size());
    for (const MetadataChange &change : *changes) {
        const QString key = keys.machineMetadata(change.machineId, change.name);
        m_store.write(
            putRequest(key, change.value.toUtf8()),
            [done = whenDone(reply, 204), left](const Result<store::Event> &written) {
                if (*left == 0)
                    return; // another one has failed
                *left = written ? *left - 1 : 0;
                if (!written)
                    done(fail(written.error()));
                else if (*left == 0)
                    done({});
            });
    }
}

void Api::units(const Request &request, const QString &, const Reply &reply)
{
    if (request.method != Method::Get)
        return refuse(reply, 405);
    const auto page = pageIn(request.query);
    if (!page)
        return refuse(reply, page.error());
    send(reply, 200, unitsJson(m_service.state(), *page));
}

void Api::unit(const Request &request, const QString &name, const Reply &reply)
{
    if (request.method == Method::Put)
        return putUnit(request, name, reply);
    if (request.method != Method::Get && request.method != Method::Delete)
        return refuse(reply, 405);
    const auto json = unitJson(m_service.state(), name, m_recentStops->poll(name));
    if (!json)
        return refuse(reply, 404, QStringLiteral("unit does not exist"));
    if (request.method == Method::Get)
        return send(reply, 200, *json);
    m_service.registry().destroy(name, whenDone(reply, 204));
}

void Api::putUnit(const Request &request, const QString &name, const Reply &reply)
{
    if (const auto typed = checkContentType(request); !typed)
        return refuse(reply, kUnsupportedMediaType, typed.error().message);
    const auto wanted = readUnitRequest(request.body.toByteArray());
    if (!wanted)
        return refuse(reply, wanted.error());
    if (!wanted->name.isEmpty() && wanted->name != name)
        return refuse(
            reply, 400,
            QStringLiteral("name in URL \"%1\" differs from unit name in request body \"%2\"")
                .arg(name, wanted->name));
    if (const auto valid = validateName(name); !valid)
        return refuse(reply, valid.error());
    const ClusterState::Job *const job = m_service.state().job(name);
    if (job == nullptr && !wanted->text)
        return refuse(reply, 409, QStringLiteral("unit does not exist and options field empty"));
    if (isTemplate(name) &&
        wanted->desired.value_or(Unit::Target::Inactive) != Unit::Target::Inactive)
        return refuse(reply, 400, QStringLiteral("cannot activate template \"%1\"").arg(name));
    if (wanted->text) {
        const auto file = unitfile::parse(*wanted->text);
        if (const auto possible = validate(readRequirements(name, file)); !possible)
            return refuse(reply, possible.error());
    }
    UnitRegistry &registry = m_service.registry();
    if (wanted->text && (job == nullptr || job->hash != unitfile::fleetHash(*wanted->text))) {
        const Unit::Target desired = wanted->desired.value_or(Unit::Target::Inactive);
        const QPointer<UnitRegistry> alive(&registry);
        registry.submit(
            name, QString::fromUtf8(*wanted->text), {true},
            [alive, name, desired, done = whenDone(reply, 201)](const Result<void> &stored) {
                if (stored && alive)
                    alive->desire(name, desired, done);
                else
                    done(stored);
            });
        return;
    }
    if (!wanted->desired)
        return refuse(
            reply, 409, QStringLiteral("must provide DesiredState to update existing unit"));
    const bool isStop = *wanted->desired == Unit::Target::Loaded && !job->need.global &&
                        m_service.unit(name)->current == Unit::Target::Launched;
    registry.desire(
        name, *wanted->desired,
        [stops = m_recentStops, name, isStop,
         done = whenDone(reply, 204)](const Result<void> &set) {
            if (set && isStop)
                stops->add(name);
            else
                stops->remove(name);
            done(set);
        });
}

void Api::states(const Request &request, const QString &, const Reply &reply)
{
    if (request.method != Method::Get)
        return refuse(reply, 405);
    const auto page = pageIn(request.query);
    if (!page)
        return refuse(reply, page.error());
    const QUrlQuery query(QString::fromUtf8(request.query));
    const auto word = [&query](const QString &name) {
        return query.queryItemValue(name, QUrl::FullyDecoded);
    };
    const StateFilter filter{word(QStringLiteral("unitName")), word(QStringLiteral("machineID"))};
    send(reply, 200, statesJson(m_service.state(), filter, *page));
}

void Api::state(const Request &request, const QString &name, const Reply &reply)
{
    if (request.method != Method::Get)
        return refuse(reply, 405);
    const auto json = stateJson(m_service.state(), name);
    if (!json)
        return refuse(reply, 404, QStringLiteral("unit does not exist"));
    send(reply, 200, *json);
}

void Api::explain(const Request &request, const QString &name, const Reply &reply)
{
    if (name.isEmpty())
        return refuse(reply, 404);
    if (request.method != Method::Get)
        return refuse(reply, 405);
    const auto placement = m_service.explain(name);
    if (!placement)
        return refuse(reply, 404, QStringLiteral("unit does not exist"));
    send(reply, 200, compactJson(codec::toJson(*placement)));
}

void Api::send(const Reply &reply, int status, const QByteArray &json) const
{
    QByteArray fields = "Server: fleetd/" + m_version.toLatin1() + "\r\n";
    if (!json.isEmpty() || status == 204)
        fields += "Content-Type: application/json\r\n";
    reply({status, fields, json});
}

void Api::refuse(const Reply &reply, int status, const QString &why) const
{
    send(
        reply, status,
        "{\"error\":{\"code\":" + QByteArray::number(status) + ",\"message\":" + jsonText(why) +
            "}}");
}

void Api::refuse(const Reply &reply, const Error &error) const
{
    refuse(reply, statusOf(error), error.text());
}

UnitRegistry::Done Api::whenDone(const Reply &reply, int status) const
{
    // The registry lives in the same node, and tells nothing once that ends.
    return [this, reply, status](const Result<void> &done) {
        if (done)
            send(reply, status);
        else
            refuse(reply, done.error());
    };
}

} // namespace qd::fleet::v1
