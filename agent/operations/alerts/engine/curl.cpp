// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/alerts/engine/curl.h"

#include <QUrl>

namespace qd::alerts {
namespace {

QByteArray curlOption(const char *name, QByteArray value)
{
    value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n").replace('\r', "\\r");
    return name + (" = \"" + value + "\"\n");
}

QByteArray requestUrl(const api::SetAlertReceiver &settings, const QString &node)
{
    QUrl url(settings.url, QUrl::StrictMode);
    const QString path = url.adjusted(QUrl::StripTrailingSlash).path(QUrl::FullyEncoded);
    const QString base = path == u"/" ? QString() : path;
    if (settings.kind == u"alertmanager" && !base.endsWith(u"/api/v2/alerts"))
        url.setPath(base + "/api/v2/alerts", QUrl::StrictMode);
    else if (isDiscord(settings) && base.endsWith(u"/slack"))
        url.setPath(base.section(u'/', 0, -2), QUrl::StrictMode);
    else if (settings.kind == u"smtp" && base.isEmpty())
        url.setPath(u'/' + node); // curl's name in EHLO
    else if (std::ranges::all_of(settings.url, [](QChar c) { return c.unicode() < 0x80; }))
        return settings.url.toLatin1(); // a signed URL must not be normalized
    return url.toEncoded();
}

QString curlFailure(int exitCode)
{
    switch (exitCode) {
    case 5:
    case 6:
        return "Cannot resolve the host name";
    case 7:
        return "Cannot connect to the server";
    case 28:
        return QStringLiteral("No response within %1 s").arg(kDeliverySeconds);
    case 35:
        return "The TLS handshake failed";
    case 60:
        return "The server's certificate is not trusted, or is for another host";
    case 64:
        return "The server does not offer STARTTLS";
    case 67:
        return "The server rejected the login";
    case 77:
        return "Cannot read the CA certificates";
    default:
        return QStringLiteral("The transfer failed with curl's exit code %1").arg(exitCode);
    }
}

} // namespace

QByteArray curlConfig(
    const api::SetAlertReceiver &settings, const QByteArrayList &headers, const CurlFiles &files,
    const QString &node)
{
    QByteArray config = "silent\ngloboff\n" + curlOption("url", requestUrl(settings, node)) +
                        curlOption("proto", "=http,https,smtp,smtps") +
                        curlOption("max-time", QByteArray::number(kDeliverySeconds)) +
                        curlOption("output", "/dev/null") +
                        curlOption("write-out", "%{response_code}");
    if (!settings.ca.isEmpty())
        config += curlOption("cacert", files.ca.toUtf8());
    if (!settings.username.isEmpty())
        config += curlOption("user", (settings.username + u':' + settings.password).toUtf8());
    else if (!settings.password.isEmpty())
        config += curlOption("header", "Authorization: Bearer " + settings.password.toUtf8());
    if (settings.kind != u"smtp") {
        for (const QByteArray &header : headers + QByteArrayList{"Expect:"})
            config += curlOption("header", header);
        return config + curlOption("user-agent", "Quarterdeck") +
               curlOption("data-binary", '@' + files.body.toUtf8());
    }
    if (!settings.allowPlaintext)
        config += "ssl-reqd\n";
    for (const QString &recipient : settings.to)
        config += curlOption("mail-rcpt", recipient.toUtf8());
    return config + curlOption("mail-from", settings.from.toUtf8()) +
           curlOption("upload-file", files.body.toUtf8());
}

Result<void> curlOutcome(int exitCode, int status)
{
    const QString response = QStringLiteral("The server responded with status %1").arg(status);
    if (exitCode != 0)
        return fail(
            code::io, curlFailure(exitCode) + (status >= 400 ? ". " + response : QString()));
    if (status < 200 || status >= 300)
        return fail(code::io, response);
    return {};
}

} // namespace qd::alerts
