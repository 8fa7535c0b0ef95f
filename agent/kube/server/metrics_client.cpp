// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/metrics_client.h"

#include "agent/kube/server/api_services.h"
#include "shared/async/timeout.h"

namespace qd::kube::server {

Task<QJsonObject> readMetricsApi(
    const State *state, Result<security::Authority> authority, ObjectPtr apiService,
    QByteArray target)
{
    constexpr qsizetype kMaxListBytes = 4 << 20;
    constexpr qsizetype kMaxQuotedLength = 256;
    constexpr std::chrono::seconds kListTimeout{5};
    QD_CO_TRY(authority);
    QD_CO_TRY_ASSIGN(place, extensionServerOf(*state, *apiService, *authority));
    const QByteArray request = http::formatRequest(
        "GET", target, place->serverName.toLatin1(),
        "Accept: application/json\r\n"
        "X-Remote-User: system:serviceaccount:kube-system:horizontal-pod-autoscaler\r\n"
        "X-Remote-Group: system:authenticated\r\n");
    auto exchange =
        withTimeout(http::fetch(*place, request, {0, 0, 0}, kMaxListBytes), kListTimeout);
    QD_CO_TRY_ASSIGN(response, co_await exchange);
    const auto body = parseJsonObject(response->body);
    if (response->status == 200)
        co_return body;
    co_return fail(
        code::io,
        QStringLiteral("%1 responded with the status %2: %3")
            .arg(apiService->key.name)
            .arg(response->status)
            .arg(stringAt(body.value_or(QJsonObject()), "message").left(kMaxQuotedLength)));
}

} // namespace qd::kube::server
