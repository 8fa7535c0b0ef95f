// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The exit status and last output of a failed container. It reads the log while it is visible.
FailureSummary {
    id: failure

    required property ConsoleSession session
    required property var container

    title: qsTr("The container failed")
    exitCode: failure.container.exitCode ?? -1
    signalName: ({ 130: "SIGINT", 134: "SIGABRT", 137: "SIGKILL", 139: "SIGSEGV" })[exitCode] ?? ""
    linesState: log.errorText !== "" ? qsTr("Cannot read the log: %1").arg(log.errorText)
                                     : log.loading ? qsTr("Loading the log") : qsTr("No output")
    lines: {
        const texts = [];
        const count = log.lines.count;
        for (let row = Math.max(0, count - failure.maxLines); row < count; ++row)
            texts.push(log.lines.textOf(row));
        return texts;
    }

    ContainerLog {
        id: log

        session: failure.session
        container: failure.visible ? failure.container : ({})
    }
}
