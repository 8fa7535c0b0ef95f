// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QMap>
#include <QString>

namespace qd::units {

/// What the built-in docker.service does.
enum class DockerMode {
    Off,  ///< fails, with a message that says what is needed
    Own,  ///< runs dockerd
    Host, ///< starts the docker.service of the machine's own systemd
};

struct DockerUnits {
    QMap<QString, QByteArray> files; ///< by unit name
    bool listensAtBoot = false;      ///< sockets.target wants docker.socket
};

/// `runDirectory` is shared with the agent, whose marker files order the start of dockerd.
DockerUnits dockerUnits(DockerMode mode, const QString &runDirectory);

} // namespace qd::units
