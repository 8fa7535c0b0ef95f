// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/formats/kube/resources.h"
#include "shared/protocol/api/method.h"

/// Control connections run over simulated sockets, without TLS.
namespace qd::opsim {

/// Calls a method as an administrator, or as `caller`, on any node that responds. For a stream, it
/// waits for the end.
Task<QCborMap> callMethod(QString method, QCborMap request, QString caller = QString());

template <class Request, class Reply>
Task<QCborMap> command(const api::Method<Request, Reply> &method, const Request &request = {})
{
    return callMethod(method.name, api::toMap(request));
}

/// Repeats a call until it succeeds, as a user would. It gives up after 10 failures on a cluster
/// without faults.
Task<QCborMap> insistOn(QString method, QCborMap request);

template <class Request, class Reply>
Task<QCborMap> insist(const api::Method<Request, Reply> &method, const Request &request = {})
{
    return insistOn(method.name, api::toMap(request));
}

/// As kubectl, with insistOn(). An object that already exists, or is already gone, is no error.
Task<> createObjects(QByteArray yaml);
Task<QCborMap> deleteObject(const kube::Key &key);
/// An empty value deletes the key.
inline Task<QCborMap> setKey(const QString &key, const QByteArray &value)
{
    return insistOn("etcdctl.set", {{0, key}, {1, value}});
}

} // namespace qd::opsim
