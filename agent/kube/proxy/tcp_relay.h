// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/file_descriptor.h"

#include <QSocketNotifier>
#include <array>

namespace qd::kube::proxy {

/// Copies between two non-blocking TCP sockets, and deletes itself when both directions have ended.
/// It has no buffer: bytes leave one socket only after the other has accepted them.
class TcpRelay : public QObject {
public:
    TcpRelay(FileDescriptor client, FileDescriptor server, QObject *parent);

private:
    struct Side {
        FileDescriptor socket;
        QSocketNotifier readable{socket.get(), QSocketNotifier::Read};
        QSocketNotifier writable{socket.get(), QSocketNotifier::Write};
        bool hasEnded = false;
    };

    void copy(Side &source, Side &sink);

    std::array<Side, 2> m_sides;
};

} // namespace qd::kube::proxy
