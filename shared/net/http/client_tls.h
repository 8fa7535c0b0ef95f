// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QSslConfiguration>
#include <QString>

namespace qd::http {

/// PEM files by which a client of etcd's or fleet's API shows who it is, and whom it believes. An
/// empty path is none: without a certificate it shows none, without authorities it believes the
/// system's.
struct ClientTlsFiles {
    QString certificate;
    QString key; ///< elliptic curve or RSA
    QString trusted;
};

/// code::io with path and cause when the key cannot be read; code::badInput with the path of what
/// does not load.
Result<QSslConfiguration> clientTls(const ClientTlsFiles &files);

} // namespace qd::http
