// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QSocketNotifier>
#include <functional>
#include <memory>

namespace qd::http {

/// Listens at a unix socket and hands over the bare connections: QLocalServer gives none away.
class LocalListener {
public:
    using Accepted = std::function<void(int socket)>;
    /// code::io with the path and the reason.
    static Result<std::unique_ptr<LocalListener>> open(const QString &path, Accepted accepted);
    ~LocalListener();
    LocalListener(const LocalListener &) = delete;
    LocalListener &operator=(const LocalListener &) = delete;

private:
    LocalListener(int socket, QByteArray path, Accepted accepted);
    void accept();

    int m_socket;
    QByteArray m_path;
    Accepted m_accepted;
    QSocketNotifier m_notifier;
};

} // namespace qd::http
