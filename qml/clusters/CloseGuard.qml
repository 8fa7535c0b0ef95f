// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import QtQuick.Window
import Quarterdeck
import Quarterdeck.Models

// Asks before quitting or disconnecting loses a draft or interrupts an action, in any cluster.
Item {
    id: guard

    // The parent of the ClusterFrame items.
    required property Item frames
    // The cluster that the question is about; null if it is about quitting.
    property ConsoleSession target: null
    property bool mayQuit: false

    function declaredIn(item: Item): var {
        if (item instanceof UnfinishedWork)
            return item.describe() === "" ? [] : [item];
        const children = Array.from(item.children);
        return children.reduce((all, child) => all.concat(guard.declaredIn(child)), []);
    }
    // {line, source} for one session, or for all sessions if `session` is null.
    function work(session: var): var {
        const found = [];
        for (const frame of Array.from(guard.frames.children)) {
            if (!(frame instanceof ClusterFrame) || (session && frame.session !== session))
                continue;
            const name = frame.session.profile;
            for (const source of guard.declaredIn(frame)) {
                if (!session && source.outlastsWindow)
                    continue;
                found.push({
                    "line": name ? qsTr("%1: %2").arg(name).arg(source.describe())
                                 : source.describe(),
                    "source": source
                });
            }
        }
        return found;
    }
    // False if there is nothing to ask about.
    function ask(session: var): bool {
        const lines = guard.work(session).map(one => one.line);
        if (lines.length === 0)
            return false;
        guard.target = session;
        dialog.get().begin(lines.join("\n"));
        return true;
    }
    function closeCluster(session: ConsoleSession): void {
        if (!guard.ask(session))
            Clusters.close(session);
    }
    function proceed(): void {
        if (guard.target) {
            guard.work(guard.target).forEach(one => one.source.discarded());
            Clusters.close(guard.target);
        } else {
            guard.mayQuit = true;
            guard.Window.window.close();
        }
    }

    Connections {
        target: guard.Window.window

        function onClosing(close: var): void {
            close.accepted = guard.mayQuit || !guard.ask(null);
        }
    }
    OnDemand {
        id: dialog

        sourceComponent: AskDialog {
            parent: guard
            width: 520
            title: guard.target ? qsTr("Disconnect with unfinished work?")
                                : qsTr("Quit with unfinished work?")
            text: qsTr("Unsaved changes will be lost. Actions in progress may not finish.")
            actText: guard.target ? qsTr("Disconnect") : qsTr("Quit")
            danger: true
            namesCluster: false
            maxSubjectLines: 20
            onConfirmed: guard.proceed()
        }
    }
}
