// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck
import Quarterdeck.Models

// A terminal that runs a command, initially a shell, in one container.
ProcessTerminal {
    id: shell

    required property ConsoleSession session
    property string containerId
    property string nodeId

    terminalName: "containerTerminal"
    running: process.running
    outcome: process.outcome
    onStartWanted: (command, columns, rows) => process.start(shell.containerId, shell.nodeId,
                                                             command, columns, rows)
    onResized: (columns, rows) => process.resize(columns, rows)
    onInput: bytes => process.write(bytes)

    ContainerProcess {
        id: process

        session: shell.session
        onOutput: bytes => shell.write(bytes)
    }
}
