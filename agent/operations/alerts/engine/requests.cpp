// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/engine/requests.h"

#include "shared/base/invalid.h"
#include "shared/base/visible.h"

#include <QRegularExpression>
#include <QUrl>

namespace qd::alerts {
namespace {

constexpr qsizetype kMaxLabelLength = 256;
constexpr qsizetype kMaxDetailsLength = 1'000;
constexpr qsizetype kMaxSecretLength = 4'096;
constexpr qsizetype kMaxCaLength = 64 << 10;
constexpr qsizetype kMaxRecipients = 20;
constexpr int kDaySeconds = 86'400;

bool isLine(const QString &text, qsizetype maxLength)
{
    return text.size() <= maxLength &&
           std::ranges::none_of(text, [](QChar c) { return c.category() == QChar::Other_Control; });
}

Result<void> checkSeverity(const QString &severity)
{
    return require(
        rankOf(severity) >= 0,
        "Invalid severity \"" + visible(severity.left(20)) + "\"; expected info, warning or error");
}

Result<void> checkMail(const api::SetAlertReceiver &settings, const QUrl &url)
{
    static const QRegularExpression address(R"(\A[\w.+=%'-]{1,64}@[A-Za-z0-9.-]{1,253}\z)");
    QD_TRY(require(
        url.scheme() == u"smtp" || url.scheme() == u"smtps",
        "Invalid URL; expected smtp://HOST[:PORT] or smtps://HOST[:PORT]"));
    QD_TRY(require(
        !settings.from.isEmpty() && !settings.to.isEmpty() && settings.to.size() <= kMaxRecipients,
        "Mail needs a sender and 1 to 20 recipients"));
    for (const QString &each : settings.to + QStringList{settings.from}) {
        QD_TRY(require(
            address.match(each).hasMatch(),
            "Invalid address \"" + visible(each.left(80)) + "\"; expected NAME@DOMAIN"));
    }
    QD_TRY(require(
        settings.username.isEmpty() == settings.password.isEmpty(),
        "A login needs both a username and a password"));
    return require(
        !settings.allowPlaintext || settings.password.isEmpty(),
        "A login needs TLS, so it cannot be combined with plaintext");
}

} // namespace

Result<void> checkName(const QString &name)
{
    static const QRegularExpression pattern(R"(\A[A-Za-z0-9][\w.:-]{0,127}\z)");
    return require(
        pattern.match(name).hasMatch(),
        "Invalid name; expected a letter or digit, then up to 127 of those or _ . : -");
}

Result<void> checkReceiver(const api::SetAlertReceiver &settings)
{
    QD_TRY(checkName(settings.name));
    QD_TRY(require(
        QStringList{"webhook", "slack", "ntfy", "alertmanager", "smtp"}.contains(settings.kind),
        "Invalid kind; expected webhook, slack, ntfy, alertmanager or smtp"));
    QD_TRY(checkSeverity(settings.minSeverity));
    QD_TRY(require(
        settings.groupWaitSeconds >= 0 && settings.groupWaitSeconds <= 3'600,
        "Invalid group wait; expected at most one hour"));
    QD_TRY(require(
        settings.repeatSeconds == 0 ||
            (settings.repeatSeconds >= 60 && settings.repeatSeconds <= 30 * kDaySeconds),
        "Invalid repeat interval; expected 0, or one minute to 30 days"));
    for (const QString &text : {settings.url, settings.username, settings.password}) {
        QD_TRY(require(
            isLine(text, kMaxSecretLength),
            "The URL, username and password must each be one line of at most 4096 characters"));
    }
    QD_TRY(require(!settings.username.contains(u':'), "A username cannot contain a colon"));
    QD_TRY(require(
        settings.ca.isEmpty() ||
            (settings.ca.size() <= kMaxCaLength && settings.ca.contains(u"BEGIN CERTIFICATE") &&
             !settings.ca.contains(u"PRIVATE KEY")),
        "Invalid CA; expected at most 64 KiB of PEM certificates, without a key"));
    const QUrl url(settings.url, QUrl::StrictMode);
    QD_TRY(require(url.isValid() && !url.host().isEmpty(), "Invalid URL; expected SCHEME://HOST"));
    QD_TRY(require(
        url.userInfo().isEmpty(), "Give the username and password separately, not in the URL"));
    if (settings.kind == u"smtp")
        return checkMail(settings, url);
    QD_TRY(require(
        settings.from.isEmpty() && settings.to.isEmpty() && !settings.allowPlaintext,
        "Only an smtp receiver has a sender, recipients or the plaintext option"));
    return require(
        url.scheme() == u"http" || url.scheme() == u"https",
        "Invalid URL; expected http:// or https://");
}

Result<AlertSilence> silenceFrom(const api::AddAlertSilence &request, const QDateTime &now)
{
    QD_TRY(require(!request.rule.isEmpty(), "A silence needs a rule; * matches every rule"));
    for (const QString &text : {request.rule, request.key, request.comment}) {
        QD_TRY(require(
            isLine(text, kMaxLabelLength),
            "The rule, key and comment must each be one line of at most 256 characters"));
    }
    QD_TRY(require(
        request.minutes >= 1 && request.minutes <= 365 * 24 * 60,
        "Invalid duration; expected one minute to 365 days"));
    return AlertSilence{
        .rule = request.rule,
        .key = request.key.isEmpty() ? QStringLiteral("*") : request.key,
        .until = now.addSecs(60LL * request.minutes),
        .comment = request.comment};
}

Result<void> checkReporter(const rpc::Caller &caller, const QString &source)
{
    // The text is "ROLE NAME", also for a call that another node has routed here.
    const QString name = caller.text().section(u' ', 1);
    if (name.startsWith(u"automation:")) {
        if (name != source)
            return fail(code::denied, "This automation can report only the source " + name);
    } else if (caller.role < security::Role::Operator) {
        return fail(code::denied, QStringLiteral("alert.report needs the role operator"));
    }
    return {};
}

Result<Report>
reportFrom(const api::AlertReport &request, const Alerts &previous, const QDateTime &now)
{
    QD_TRY(checkName(request.source));
    QD_TRY(require(request.source != kHealthSource, "The source \"health\" is reserved"));
    QD_TRY(require(
        request.ttlSeconds >= 1 && request.ttlSeconds <= 30 * kDaySeconds,
        "Invalid TTL; expected one second to 30 days"));
    QD_TRY(require(
        request.alerts.size() <= kMaxAlertsPerSource, "A source can have at most 100 alerts"));
    QMap<QString, Alert> byId; // so that the order of a report is not a change
    for (const api::ReportedAlert &each : request.alerts) {
        QD_TRY(require(
            !each.rule.isEmpty() && isLine(each.rule, kMaxLabelLength) &&
                isLine(each.key, kMaxLabelLength),
            "An alert needs a rule; it and the key must each be one line of at most 256 "
            "characters"));
        QD_TRY(checkSeverity(each.severity));
        const QString id = request.source + u'/' +
                           QString::fromLatin1(QUrl::toPercentEncoding(each.rule)) + u'/' +
                           each.key;
        QD_TRY(require(!byId.contains(id), "Two alerts have the same rule and key: " + id));
        const Alert *const known = findAlert(previous, id);
        byId[id] = {
            .id = id,
            .source = request.source,
            .rule = each.rule,
            .key = each.key,
            .severity = each.severity,
            .summary = each.summary.isEmpty() ? each.rule : each.summary.left(kMaxLabelLength),
            .details = each.details.left(kMaxDetailsLength),
            .since = known ? known->since : now};
    }
    return Report{byId.values(), request.ttlSeconds};
}

} // namespace qd::alerts
