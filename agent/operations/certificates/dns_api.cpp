// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/certificates/dns_api.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/os/files.h"
#include "shared/os/process.h"

#include <QThread>

namespace qd::certificates {

struct TxtChange {
    const DnsApi &api;
    const CancelFlag &cancelled;
    bool adds = false;
    QString name, value, zone;
    QString label = name == zone ? QString("@") : name.chopped(zone.size() + 1);
    QString quoted = u'"' + value + u'"';
};

namespace {

constexpr int kTtlSeconds = 300; // Gandi's minimum; Porkbun applies its own
constexpr qsizetype kMaxResponseBytes = 8 << 20;

/// A GET of something that does not exist gives an empty object. A refusal is code::denied.
Result<QJsonObject> callApi(
    const TxtChange &change, const QString &method, const QString &path,
    const QJsonObject &body = {})
{
    const DnsApi &api = change.api;
    QD_TRY(require(!change.cancelled, "Cancelled"));
    // Only standard input keeps the credentials out of the list of processes.
    QString config = "silent\nshow-error\ngloboff\nmax-time 30\nretry 3\nretry-max-time 60\n"
                     "max-filesize 8M\noutput response\nwrite-out %{http_code}\n";
    for (const QString &header : path == api.zonePath + change.zone ? api.zoneHeaders : api.headers)
        config += "header \"" + header + "\"\n";
    if (!body.isEmpty())
        config += "json \"" + kube::toCompactJson(body).replace('\\', "\\\\").replace('"', "\\\"") +
                  "\"\n";
    const os::Command command{
        .arguments = {"curl", "--disable", "--config", "-", "--request", method, api.url + path},
        .input = config.toUtf8(),
        .environment = api.environment,
        .directory = api.directory};
    QD_TRY_ASSIGN(run, os::runBlocking(command));
    if (run->exitCode != 0)
        return fail(code::io, api.url + ": " + run->errors.trimmed().split('\n').last());
    const int status = run->output.toInt();
    if (status == 204 || (status == 404 && method == u"GET"))
        return QJsonObject();
    const QByteArray text = readOrEmpty(api.directory + "/response", kMaxResponseBytes);
    auto json = kube::parseJsonObject(text);
    if (status / 100 == 2 && json && json->value(u"status") != "ERROR")
        return json;
    return fail(
        status < 429 ? code::denied : code::io, QString("HTTP " + run->output + ' ' + text));
}

QStringList matchingIds(const TxtChange &change, const QList<QJsonObject> &records)
{
    QStringList ids;
    for (const QJsonObject &each : records) {
        if (each[u"name"] == change.name &&
            each[u"content"].toString().remove(u'"') == change.value)
            ids << each[u"id"].toVariant().toString();
    }
    return ids;
}

Result<void> editCloudflare(const TxtChange &change, const QJsonObject &zone)
{
    const QString path = "/zones/" + zone[u"result"][0][u"id"].toString() + "/dns_records";
    QD_TRY_ASSIGN(listed, callApi(change, "GET", path + "?type=TXT&name=" + change.name));
    const QStringList ids = matchingIds(change, kube::objectsAt(*listed, "result"));
    const QJsonObject record{
        {"type", "TXT"}, {"name", change.name}, {"content", change.quoted}, {"ttl", kTtlSeconds}};
    if (change.adds && ids.isEmpty())
        QD_TRY(callApi(change, "POST", path, record));
    for (const QString &id : change.adds ? QStringList() : ids)
        QD_TRY(callApi(change, "DELETE", path + u'/' + id));
    return {};
}

Result<void> editPorkbun(const TxtChange &change, const QJsonObject &zone)
{
    const QStringList ids = matchingIds(change, kube::objectsAt(zone, "records"));
    QJsonObject record = change.api.login;
    record["type"] = "TXT";
    record["name"] = change.name == change.zone ? QString() : change.label;
    record["content"] = change.value;
    if (change.adds && ids.isEmpty())
        QD_TRY(callApi(change, "POST", "/dns/create/" + change.zone, record));
    for (const QString &id : change.adds ? QStringList() : ids)
        QD_TRY(callApi(change, "POST", "/dns/delete/" + change.zone + u'/' + id, change.api.login));
    return {};
}

Result<void> editHetzner(const TxtChange &change, const QJsonObject &)
{
    const QString path = "/zones/" + change.zone + "/rrsets/" + change.label + "/TXT";
    QD_TRY_ASSIGN(set, callApi(change, "GET", path));
    const auto isOurs = [&](const QJsonObject &each) { return each[u"value"] == change.quoted; };
    if (std::ranges::any_of(kube::objectsAt(*set, "rrset.records"), isOurs) == change.adds)
        return {};
    QJsonObject body{{"records", QJsonArray{QJsonObject{{"value", change.quoted}}}}};
    if (change.adds) // an existing set refuses another TTL
        body["ttl"] = set->isEmpty() ? kTtlSeconds : kube::valueAt(*set, "rrset.ttl");
    const QString verb = change.adds ? "/actions/add_records" : "/actions/remove_records";
    auto state = callApi(change, "POST", path + verb, body);
    while (state && kube::stringAt(*state, "action.status") == u"running") { // or until lego ends
        QThread::sleep(1);
        const qint64 id = kube::integerAt(*state, "action.id");
        state = callApi(change, "GET", "/actions/" + QString::number(id));
    }
    QD_TRY(state);
    return require(
        kube::stringAt(*state, "action.status") == u"success", kube::toCompactJson(*state));
}

Result<void> editGandi(const TxtChange &change, const QJsonObject &)
{
    const QString path = "/domains/" + change.zone + "/records/" + change.label + "/TXT";
    QD_TRY_ASSIGN(set, callApi(change, "GET", path));
    QStringList values = kube::stringsAt(*set, "rrset_values");
    values.removeAll(change.quoted);
    if (change.adds)
        values << change.quoted;
    const QJsonObject body{
        {"rrset_values", QJsonArray::fromStringList(values)},
        {"rrset_ttl", kube::integerAt(*set, "rrset_ttl", kTtlSeconds)}};
    QD_TRY(values.isEmpty() ? callApi(change, "DELETE", path) : callApi(change, "PUT", path, body));
    return {};
}

} // namespace

Result<DnsApi> dnsApi(const QString &provider, const QMap<QString, QString> &variables)
{
    const auto given = [&variables](const QString &name) {
        const QString longName =
            QString(name).replace("API_EMAIL", "EMAIL").replace("CF_", "CLOUDFLARE_");
        return variables.value(longName, variables.value(name));
    };
    QStringList missing;
    const auto need = [&](const QString &name) {
        if (!matchesWhole(given(name), R"([\w.@+/=~:-]+)")) // it must be safe in curl's quotes
            missing << name;
        return given(name);
    };
    const QString bearer = "Authorization: Bearer ";
    DnsApi api;
    if (provider == u"cloudflare") {
        const bool hasKey = !given("CF_API_KEY").isEmpty() && given("CF_DNS_API_TOKEN").isEmpty();
        QStringList headers;
        if (hasKey)
            headers << "X-Auth-Email: " + need("CF_API_EMAIL")
                    << "X-Auth-Key: " + need("CF_API_KEY");
        else
            headers << bearer + need("CF_DNS_API_TOKEN");
        api = {"https://api.cloudflare.com/client/v4", "/zones?name=", editCloudflare, headers};
        if (!given("CF_ZONE_API_TOKEN").isEmpty())
            api.zoneHeaders = QStringList{bearer + need("CF_ZONE_API_TOKEN")};
    } else if (provider == u"porkbun") {
        api = {"https://api.porkbun.com/api/json/v3", "/dns/retrieve/", editPorkbun};
        api.login["apikey"] = need("PORKBUN_API_KEY");
        api.login["secretapikey"] = need("PORKBUN_SECRET_API_KEY");
    } else if (provider == u"hetzner") {
        const QString header = bearer + need("HETZNER_API_TOKEN");
        api = {"https://api.hetzner.cloud/v1", "/zones/", editHetzner, {header}};
    } else if (provider == u"gandiv5" || provider == u"gandi") {
        const QString header = bearer + need("GANDIV5_PERSONAL_ACCESS_TOKEN");
        api = {"https://api.gandi.net/v5/livedns", "/domains/", editGandi, {header}};
    } else {
        return fail(code::unsupported, "There is no client for " + provider);
    }
    QD_TRY(require(missing.isEmpty(), provider + " needs a valid " + missing.join(" and ")));
    return api;
}

Result<void>
changeTxt(const DnsApi &api, bool adds, const QByteArray &request, const CancelFlag &cancelled)
{
    QD_TRY_ASSIGN(json, kube::parseJsonObject(request));
    // The name goes into URLs, and may come from a CNAME record.
    const QString name = kube::stringAt(*json, "fqdn").toLower().section(u'.', 0, -2);
    QD_TRY(require(matchesWhole(name, R"([\w-]+(\.[\w-]+)+)"), "Invalid DNS name " + name));
    // Providers refuse a name that is no zone much as they refuse wrong credentials.
    QStringList causes{"These credentials give access to no zone for " + name};
    for (QString zone = name; zone.contains(u'.'); zone = zone.section(u'.', 1)) {
        const TxtChange change{api, cancelled, adds, name, kube::stringAt(*json, "value"), zone};
        const QString method = api.login.isEmpty() ? "GET" : "POST";
        const auto found = callApi(change, method, api.zonePath + zone, api.login);
        if (found && !found->isEmpty() && found->value(u"result") != QJsonValue(QJsonArray()))
            return api.edit(change, *found);
        if (!found && found.error().code != code::denied)
            return fail(found.error());
        if (!found && !causes.contains(found.error().text()))
            causes << found.error().text();
    }
    return fail(code::notFound, causes.join("; "));
}

} // namespace qd::certificates
