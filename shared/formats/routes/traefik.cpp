// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/routes/traefik.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

namespace qd::routes {
namespace {

using Settings = QMap<QString, QString>;

bool takeFlag(Settings &settings, const QString &key)
{
    return matchesWhole(settings.take(key), "(?i)true|t|1");
}

void takeHeaders(Declaration &declaration, Settings &settings)
{
    // Where the header has its value, the setting is a flag. A later one replaces an earlier one.
    static const std::pair<const char *, const char *> headers[] = {
        {"headers.framedeny", "X-Frame-Options: DENY"},
        {"headers.contenttypenosniff", "X-Content-Type-Options: nosniff"},
        {"headers.browserxssfilter", "X-XSS-Protection: 1; mode=block"},
        {"headers.customframeoptionsvalue", "X-Frame-Options:"},
        {"headers.contentsecuritypolicy", "Content-Security-Policy:"},
        {"headers.referrerpolicy", "Referrer-Policy:"},
        {"headers.permissionspolicy", "Permissions-Policy:"}};
    for (const auto &[key, header] : headers) {
        if (QString(header).endsWith(u':') ? settings.contains(key) : takeFlag(settings, key))
            declare(declaration, "response-headers", header + settings.take(key).simplified());
    }
    const qint64 seconds = settings.take("headers.stsseconds").toLongLong();
    QString policy = "Strict-Transport-Security: max-age=" + QString::number(seconds);
    policy += takeFlag(settings, "headers.stsincludesubdomains") ? "; includeSubDomains" : "";
    policy += takeFlag(settings, "headers.stspreload") ? "; preload" : "";
    if (seconds > 0)
        declare(declaration, "response-headers", policy);
    for (const QString &key : settings.keys()) {
        for (const QString side : {"request", "response"}) {
            if (key.startsWith("headers.custom" + side + "headers."))
                declare(
                    declaration, side + "-headers",
                    key.section(u'.', 2) + u':' + settings.take(key).simplified());
        }
    }
}

/// A window that is long enough for the burst, at the same average.
QString takeRate(Settings &settings)
{
    const qint64 average = settings.take("ratelimit.average").toInt();
    const qint64 burst = settings.take("ratelimit.burst").toInt();
    const QString period = settings.take("ratelimit.period");
    const qint64 seconds = period.isEmpty() ? 1 : std::min<qint64>(secondsOf(period), INT_MAX);
    const qint64 periods = average > 0 && burst > average ? (burst + average - 1) / average : 1;
    return QStringLiteral("%1/%2s").arg(average * periods).arg(seconds * periods);
}

} // namespace

Result<void> addMiddleware(Declaration &declaration, Settings settings)
{
    static const Settings equivalents{
        {"ipallowlist.sourcerange", "allow-list"},
        {"ipwhitelist.sourcerange", "allow-list"},
        {"basicauth.users", "users"},
        {"basicauth.realm", "auth-realm"},
        {"basicauth.headerfield", "auth-headers"},
        {"forwardauth.address", "auth-url"},
        {"forwardauth.authresponseheaders", "auth-headers"},
        {"ratelimit.average", "rate-limit"},
        {"stripprefix.prefixes", "strip-prefix"},
        {"buffering.maxrequestbodybytes", "body-limit"}};
    // The ingress always does what these ask for, or they only tune Traefik or its compression.
    constexpr const char *kImplied =
        R"(forwardauth\.(trustforwardheader|addauthcookiestoresponse|maxresponsebodysize)|)"
        R"(compress(\..+)?|headers\.forcestsheader|buffering\.mem\w+|stripprefix\.forceslash)";
    const bool keepsPassword =
        settings.contains("basicauth.users") && !takeFlag(settings, "basicauth.removeheader");
    takeHeaders(declaration, settings);
    if (settings.contains("ratelimit.average"))
        settings.insert("ratelimit.average", takeRate(settings));
    for (const auto &[key, value] : settings.asKeyValueRange()) {
        if (matchesWhole(key, kImplied))
            continue;
        const QString name = equivalents.value(key);
        QD_TRY(require(!name.isEmpty(), key + " is not supported"));
        // In Traefik both would have to pass, while a longer list would admit more.
        QD_TRY(require(!declaration.contains(name), key + " is given twice"));
        declaration.insert(name, value.trimmed());
    }
    if (!settings.keys().filter("forwardauth.").isEmpty())
        QD_TRY(require(settings.contains("forwardauth.address"), "it has no address"));
    if (keepsPassword)
        declare(declaration, "auth-headers", "Authorization");
    return {};
}

} // namespace qd::routes
