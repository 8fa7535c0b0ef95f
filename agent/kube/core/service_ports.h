// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

#include <QSet>

namespace qd::kube {

/// Such as "80/TCP".
inline QSet<QString> servicePortsOf(const QJsonObject &service)
{
    QSet<QString> ports;
    for (const QJsonObject &port : objectsAt(service, "spec.ports"))
        ports.insert(QString::number(integerAt(port, "port")) + u'/' + stringAt(port, "protocol"));
    return ports;
}

} // namespace qd::kube
