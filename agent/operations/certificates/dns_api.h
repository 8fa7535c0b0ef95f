// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/file_worker.h"
#include "shared/formats/kube/json.h"

/// Clients for the DNS providers that Debian's lego omits, or whose tokens it does not know.
namespace qd::certificates {

struct TxtChange;

struct DnsApi {
    QString url;
    QString zonePath; ///< followed by a zone's name, it looks that zone up
    Result<void> (*edit)(const TxtChange &, const QJsonObject &zone) = nullptr;
    QStringList headers = {};
    QStringList zoneHeaders = headers; ///< Cloudflare may have a second token for the lookup
    QJsonObject login = {};            ///< Porkbun takes its keys in the body of a POST
    QStringList environment = {};      ///< curl's
    QString directory = {};            ///< for responses
};

/// Reads lego's variables for `provider`. code::unsupported if it has no client here.
Result<DnsApi> dnsApi(const QString &provider, const QMap<QString, QString> &variables);

/// Adds or removes the value in a request of lego's httpreq, and keeps the name's other values. It
/// blocks. It can be repeated, because the CA reuses the challenge of an interrupted order.
Result<void>
changeTxt(const DnsApi &api, bool adds, const QByteArray &request, const CancelFlag &cancelled);

} // namespace qd::certificates
