// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The unfinished work that a session's own models hold.
Item {
    id: root

    required property ConsoleSession session
    readonly property StoreDraft key: root.session.storeDraft
    readonly property StoreTransfer transfer: root.session.storeTransfer

    UnfinishedWork {
        describe: () => root.key.dirty ? qsTr("Unsaved key %1").arg(root.key.key) : ""
    }
    UnfinishedWork {
        describe: () => root.transfer.busy && root.transfer.planned ? qsTr("Key import in progress")
                                                                    : ""
    }
    UnfinishedWork {
        describe: () => root.session.restarting ? qsTr("Rolling restart in progress") : ""
    }
    UnfinishedWork {
        describe: () => {
            const script = root.session.script;
            const acts = Array.from(script.extensions.items).some(item => item.runningAction);
            return script.running || script.repl.busy || acts ? qsTr("Script running") : "";
        }
    }
    UnfinishedWork {
        describe: () => {
            const count = Clusters.pendingChanges(root.session);
            return count > 0 ? qsTr("Changes in flight: %1").arg(count) : "";
        }
    }
}
