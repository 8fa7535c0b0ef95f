// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/settings/resolve.h"

#include "agent/update/settings/window.h"
#include "shared/formats/unitfile/values.h"

#include <QHostAddress>
#include <QRegularExpression>
#include <QUrl>

namespace qd::update {
namespace {

constexpr qsizetype kMaxGroupLength = 128;
constexpr qint64 kMaxSettingSeconds = 7 * 86'400;
const QStringList kStrategyNames{"best-effort", "etcd-lock", "reboot", "off"};
const QString kWindowStartKey = QStringLiteral("REBOOT_WINDOW_START");
const QString kWindowLengthKey = QStringLiteral("REBOOT_WINDOW_LENGTH");

/// locksmithd's keys also exist with its prefix, which wins.
QStringList spellingsOf(const QString &key)
{
    return key.startsWith(u"REBOOT_") ? QStringList{"LOCKSMITHD_" + key, key} : QStringList{key};
}

/// The origin of the result includes the key.
ConfValue lookUpKeys(const QList<ConfValues> &layers, const QStringList &keys)
{
    for (const ConfValues &layer : layers) {
        for (const QString &key : keys) {
            if (const ConfValue value = layer.value(key); !value.text.isEmpty())
                return {value.text, value.origin + ": " + key};
        }
    }
    return {};
}

template <int Settings::*member>
bool assignSeconds(Settings &settings, const QString &text)
{
    const auto seconds = parseDurationSeconds(text.back().isDigit() ? text + u's' : text);
    if (!seconds || *seconds > kMaxSettingSeconds)
        return false;
    settings.*member = int(*seconds);
    return true;
}

struct SettingKey {
    const char *name;
    QString Settings::*error;
    const char *expected;
    /// Returns false for an invalid value, which is never empty.
    bool (*assign)(Settings &, const QString &);
};

constexpr char kExpectedSeconds[] = "seconds or a duration such as 5m, up to 7 days";
constexpr SettingKey kSettingKeys[] = {
    {"GROUP", &Settings::engineError, "a channel name or a group ID",
     [](Settings &s, const QString &text) {
         static const QRegularExpression name(R"(\A[\w.{}-]+\z)");
         s.group = text;
         return text.size() <= kMaxGroupLength && text.contains(name);
     }},
    {"MACHINE_ALIAS", &Settings::engineError, "any text",
     [](Settings &s, const QString &text) {
         s.machineAlias = text;
         return true;
     }},
    {"SERVER", &Settings::engineError, "an http or https URL",
     [](Settings &s, const QString &text) {
         const QUrl url(text, QUrl::StrictMode);
         s.server = text;
         return !url.host().isEmpty() && (url.scheme() == u"http" || url.scheme() == u"https");
     }},
    {"RATE_LIMIT", &Settings::engineError, "bytes per second, such as 10M",
     [](Settings &s, const QString &text) {
         s.rateLimit = qint64(unitfile::parseSize(text.toUpper(), 1024).value_or(-1));
         return s.rateLimit >= 0;
     }},
    {"ALLOW_DOWNGRADE", &Settings::engineError, "true or false",
     [](Settings &s, const QString &text) {
         const auto value = unitfile::parseBool(text);
         s.allowDowngrade = value.value_or(false);
         return value.has_value();
     }},
    {"HEALTH_UNITS", &Settings::engineError, "unit names",
     [](Settings &s, const QString &text) {
         static const QRegularExpression separator(R"([\s,]+)");
         static const QRegularExpression invalid(R"([^\s,\w:.@\\-])");
         s.healthUnits = text.split(separator, Qt::SkipEmptyParts);
         return !text.contains(invalid);
     }},
    {"HEALTH_DELAY", &Settings::engineError, kExpectedSeconds,
     assignSeconds<&Settings::healthDelaySeconds>},
    {"HEALTH_TIMEOUT", &Settings::engineError, kExpectedSeconds,
     assignSeconds<&Settings::healthTimeoutSeconds>},
    {"REBOOT_STRATEGY", &Settings::rebootError, "best-effort, etcd-lock, reboot or off",
     [](Settings &s, const QString &text) {
         s.strategy = Strategy(kStrategyNames.indexOf(text));
         return kStrategyNames.contains(text);
     }},
    {"LOCKSMITHD_GROUP", &Settings::rebootError, "at most 128 characters",
     [](Settings &s, const QString &text) {
         s.lockGroup = text;
         return text.size() <= kMaxGroupLength;
     }},
    {"REBOOT_NOTICE", &Settings::rebootError, kExpectedSeconds,
     assignSeconds<&Settings::noticeSeconds>},
    {"DRAIN_TIMEOUT", &Settings::rebootError, kExpectedSeconds,
     assignSeconds<&Settings::drainTimeoutSeconds>},
};

Result<void> assignSetting(Settings &settings, const SettingKey &key, const ConfValue &value)
{
    Settings changed = settings;
    if (!value.text.isEmpty() && !key.assign(changed, value.text))
        return fail(
            code::badInput, QStringLiteral("%1: invalid value \"%2\"; expected %3")
                                .arg(value.origin, value.text.left(200), key.expected));
    settings = changed;
    return {};
}

/// Whether an entry of NO_PROXY is "*", the host, one of its domains or its subnet.
bool bypassesProxy(const QString &host, const QString &noProxy)
{
    static const QRegularExpression separator(R"([\s,]+\.?|^\.)");
    const QStringList entries = noProxy.toLower().split(separator, Qt::SkipEmptyParts);
    return std::ranges::any_of(entries, [&host](const QString &entry) {
        return entry == u"*" || host == entry || host.endsWith(u'.' + entry) ||
               (entry.contains(u'/') &&
                QHostAddress(host).isInSubnet(QHostAddress::parseSubnet(entry)));
    });
}

/// Follows curl: the scheme's own variable comes before ALL_PROXY, and lower case before upper.
void resolveProxy(Settings &settings, const QList<ConfValues> &layers)
{
    static const QStringList schemes{"http", "socks5", "socks5h"};
    const QUrl server(settings.server);
    const QString own = server.scheme() + "_proxy";
    const ConfValue proxy = lookUpKeys(layers, {own, own.toUpper(), "all_proxy", "ALL_PROXY"});
    if (proxy.text.isEmpty() || settings.server.isEmpty() ||
        bypassesProxy(server.host(), lookUpKeys(layers, {"no_proxy", "NO_PROXY"}).text))
        return;
    const QString text = proxy.text.contains(u"://") ? proxy.text : "http://" + proxy.text;
    const QUrl url(text, QUrl::StrictMode);
    if (!url.host().isEmpty() && schemes.contains(url.scheme()))
        settings.proxy = text;
    else if (settings.engineError.isEmpty()) // without the value, which may contain a password
        settings.engineError = proxy.origin + ": expected an http, socks5 or socks5h URL";
}

Result<void> resolveWindow(Settings &settings, const QList<ConfValues> &layers)
{
    const ConfValue start = lookUpKeys(layers, spellingsOf(kWindowStartKey));
    const ConfValue length = lookUpKeys(layers, spellingsOf(kWindowLengthKey));
    settings.windowStart = start.text;
    settings.windowLength = length.text;
    const auto window = Window::parse(start.text, length.text);
    if (window)
        return {};
    const bool isStartValid = Window::parse(start.text, "1h").has_value();
    const bool blamesLength = start.text.isEmpty() || (isStartValid && !length.text.isEmpty());
    return fail(window.error().during(blamesLength ? length.origin : start.origin));
}

} // namespace

QString strategyName(Strategy strategy)
{
    return kStrategyNames.at(int(strategy));
}

Settings resolveSettings(const QList<ConfValues> &layers, bool hasSlots)
{
    Settings settings;
    settings.strategy = hasSlots ? Strategy::BestEffort : Strategy::Off;
    if (const auto window = resolveWindow(settings, layers); !window)
        settings.rebootError = window.error().text();
    for (const SettingKey &key : kSettingKeys) {
        const auto assigned =
            assignSetting(settings, key, lookUpKeys(layers, spellingsOf(key.name)));
        if (!assigned && (settings.*key.error).isEmpty())
            settings.*key.error = assigned.error().text();
    }
    for (const QString name : {"http_proxy", "https_proxy", "all_proxy", "no_proxy"}) {
        if (const QString text = lookUpKeys(layers, {name, name.toUpper()}).text; !text.isEmpty())
            settings.proxyVariables.insert(name, text);
    }
    resolveProxy(settings, layers);
    return settings;
}

Settings withServer(Settings settings, const QString &server)
{
    ConfValues variables;
    for (const auto &[name, text] : settings.proxyVariables.asKeyValueRange())
        variables.insert(name, {text, name.toUpper()});
    settings.server = server;
    settings.proxy.clear();
    resolveProxy(settings, {variables});
    return settings;
}

Result<QByteArray> applyConfiguration(
    const api::UpdateConfiguration &change, const QByteArray &conf, const QList<ConfValues> &units,
    const QList<ConfValues> &defaults)
{
    const QMap<QString, std::optional<QString>> fields{
        {"GROUP", change.group},
        {"SERVER", change.server},
        {"RATE_LIMIT", change.rateLimit},
        {"REBOOT_STRATEGY", change.strategy},
        {"LOCKSMITHD_GROUP", change.lockGroup},
        {kWindowStartKey, change.windowStart},
        {kWindowLengthKey, change.windowLength}};
    QMap<QString, QString> lines;
    for (auto field = fields.cbegin(); field != fields.cend(); ++field) {
        if (!*field)
            continue;
        const ConfValue above = lookUpKeys(units, spellingsOf(field.key()));
        if (!above.text.isEmpty() && above.text != **field)
            return fail(
                code::conflict, above.origin + " overrides update.conf; change the unit's drop-in");
        for (const QString &key : spellingsOf(field.key()))
            lines.insert(key, key == field.key() ? **field : QString());
    }
    Settings scratch;
    for (const SettingKey &key : kSettingKeys) {
        QD_TRY(assignSetting(scratch, key, {lines.value(key.name), key.name}));
    }
    auto merged = mergeConf(conf, lines);
    const auto values =
        merged.and_then([](const QByteArray &text) { return parseConf(text, "update.conf"); });
    QD_TRY(values);
    if (change.windowStart || change.windowLength) {
        const auto window = resolveWindow(scratch, units + QList{*values} + defaults);
        if (!window) // the line that the error names has not been written
            return fail(*window.error().cause);
    }
    return merged;
}

} // namespace qd::update
