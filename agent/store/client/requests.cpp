// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/client/requests.h"

namespace qd::store {

WriteRequest putRequest(const QString &key, const QByteArray &value, qint64 ttl)
{
    WriteRequest request;
    request.key = key;
    request.value = value;
    request.ttlGiven = ttl > 0;
    if (ttl > 0)
        request.ttl = ttl;
    return request;
}

WriteRequest createRequest(const QString &key, const QByteArray &value, qint64 ttl)
{
    return ifUnchanged(putRequest(key, value, ttl), 0);
}

WriteRequest deleteRequest(const QString &key)
{
    WriteRequest request = putRequest(key, {});
    request.kind = WriteRequest::Kind::Delete;
    return request;
}

WriteRequest ifUnchanged(WriteRequest request, quint64 modifiedIndex)
{
    request.prevIndex = modifiedIndex;
    if (modifiedIndex == 0)
        request.prevExist = false;
    return request;
}

} // namespace qd::store
