// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QSize>
#include <QStringList>
#include <optional>

namespace qd::window {

/// What the console's command line says.
struct Options {
    QString configFolder;
    QStringList profiles; ///< connected on startup; the first is shown
    QStringList captures; ///< files that are opened on startup
    bool readOnly = false;
    QString demoKind;      ///< an invented cluster instead of a real one; empty = real
    QString screenshotDir; ///< pictures of every view, then the end
    QString sceneFilter;   ///< only the scenes whose name contains this
    QString driveFile;     ///< keys and clicks to play, then the end
    bool local = false;    ///< host a local cluster and open it
    int localNodes = 0;    ///< not said: as the nodes are, or three
    bool localContainers = false;
    QString localDir;
    QString localBase;
    std::optional<bool> dark;  ///< no value: as the user left it
    std::optional<QSize> size; ///< likewise
};

/// Whether the command line is valid and asks for --help or --version, which need no display.
bool requestsHelpOrVersion(const QStringList &arguments);

/// code::badInput says in a sentence what is wrong. Handles --help and --version (and ends).
Result<Options> readOptions(const QStringList &arguments);

} // namespace qd::window
