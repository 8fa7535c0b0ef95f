// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/proxy/announcement.h"

#include "shared/net/http/fetch.h"

#include <QUrl>
#include <algorithm>

namespace qd::etcd {

namespace {

constexpr int kLeastTtl = 5; ///< seconds

} // namespace

Announcement::Announcement(const QString &machine, const QByteArray &record, int everyMs)
    : m_key("/v2/keys/_quarterdeck/proxies/" + machine.toUtf8())
    , m_record(record)
    , m_ttl(QByteArray::number(std::max(kLeastTtl, 3 * (everyMs / 1'000))))
{
}

QByteArray Announcement::first(const QByteArray &host) const
{
    const QByteArray value = QUrl::toPercentEncoding(QString::fromUtf8(m_record));
    return request(host, "value=" + value + "&ttl=" + m_ttl);
}

QByteArray Announcement::again(const QByteArray &host) const
{
    return request(host, "prevExist=true&refresh=true&ttl=" + m_ttl);
}

QByteArray Announcement::request(const QByteArray &host, const QByteArray &form) const
{
    return http::formatRequest(
        "PUT", m_key, host,
        "Connection: close\r\nContent-Type: application/x-www-form-urlencoded\r\n", form);
}

} // namespace qd::etcd
