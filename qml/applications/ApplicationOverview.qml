// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// An application's services, and beside them its addresses, volumes and updates.
Grid {
    id: overview

    required property ApplicationActions actions
    required property PodsModel pods
    // See ApplicationDetails.
    required property var info
    property bool showsObjects: false
    readonly property alias addresses: addresses
    readonly property var services: overview.info.services ?? []
    readonly property var volumes: overview.info.volumes ?? []
    readonly property var git: overview.info.git ?? ({})

    columns: overview.width < 820 ? 1 : 2
    spacing: Theme.lg

    StateWords {
        id: words
    }
    UsageHistoryModel {
        id: range
    }
    Column {
        width: overview.width - (overview.columns > 1 ? side.width + Theme.lg : 0)
        spacing: Theme.md

        Item {
            width: parent.width
            height: 26
            visible: overview.services.length > 0

            UiText {
                height: parent.height
                text: qsTr("Services")
                font.weight: Font.DemiBold
            }
            UsageRange {
                anchors.right: parent.right
                model: range
            }
        }
        Grid {
            id: cards

            width: parent.width
            columns: Math.max(1, Math.min(overview.services.length, Math.floor(width / 560)))
            spacing: Theme.md

            Repeater {
                model: overview.services.length

                ApplicationService {
                    required property int index

                    width: Math.floor((cards.width + Theme.md) / cards.columns) - Theme.md
                    actions: overview.actions
                    service: overview.services[index] ?? ({})
                    rangeSeconds: range.rangeSeconds
                }
            }
        }
        ApplicationReach {
            actions: overview.actions
            rows: overview.info.reach ?? []
        }
        Panel {
            width: parent.width
            height: parts.visible ? implicitHeight : headHeight
            title: overview.actions.isKube ? qsTr("Kubernetes objects") : qsTr("Units")
            tools: UiButton {
                objectName: "application.objects"
                y: 5
                height: 26
                visible: overview.actions.isKube
                text: overview.showsObjects ? qsTr("Hide") : qsTr("Show")
                onClicked: overview.showsObjects = !overview.showsObjects
            }

            ApplicationParts {
                id: parts

                width: parent.width
                visible: overview.showsObjects || !overview.actions.isKube
                actions: overview.actions
            }
        }
    }
    Column {
        id: side

        width: overview.columns > 1 ? Math.min(520, Math.round(overview.width * 0.36))
                                    : overview.width
        spacing: Theme.md

        ApplicationAddresses {
            id: addresses

            actions: overview.actions
            pods: overview.pods
            domains: overview.info.domains ?? []
        }
        ApplicationPanel {
            visible: count > 0
            title: qsTr("Volumes")
            count: overview.volumes.length
            tools: [
                ApplicationButton { y: 5; height: 26; offer: overview.actions.backup },
                ApplicationButton { y: 5; height: 26; offer: overview.actions.restore }
            ]
            delegate: ApplicationRow {
                required property int index
                readonly property var volume: overview.volumes[index] ?? ({})
                readonly property string copies: volume.copies > 1
                    ? qsTr("%1 copies").arg(volume.copies)
                    : volume.node ? qsTr("One copy, on %1").arg(volume.node) : ""

                tone: Math.max(words.tone(volume.state ?? ""), words.tone(volume.replication ?? ""))
                title: volume.name ?? ""
                notes: [tone !== Tone.Good && (ApplicationWords.plain(volume.message ?? "")
                                               || words.text(volume.state ?? "")),
                        volume.usedBytes >= 0 ? qsTr("%1 of %2").arg(Format.bytes(volume.usedBytes))
                                                    .arg(volume.capacity) : volume.capacity,
                        (copies && copies + "\n") + (volume.lastBackup
                            ? qsTr("Backed up %1").arg(Format.moment(volume.lastBackup))
                            : qsTr("No known backup"))]
            }
        }
        ApplicationPanel {
            visible: overview.services.length > 0 && !overview.actions.session.recorded
            title: qsTr("Updates")
            tools: UiButton {
                objectName: "application.check"
                y: 5
                height: 26
                text: qsTr("Check now")
                refusal: overview.actions.refusal
                onClicked: overview.actions.run("check", {})
            }
            footer: [
                ApplicationRow {
                    title: qsTr("Newer images")
                    notes: [overview.info.watchesImages ? qsTr("The cluster looks for them")
                                                        : qsTr("Checked only on request")]

                    UiButton {
                        objectName: "application.watch"
                        text: overview.info.watchesImages ? qsTr("Turn off") : qsTr("Notify me")
                        refusal: overview.actions.refusal
                        onClicked: overview.actions.run("watch",
                                                        {"enabled": !overview.info.watchesImages})
                    }
                },
                ApplicationRow {
                    visible: overview.actions.follow.applies
                    tone: overview.git.error ? Tone.Bad : -1
                    title: overview.git.repository ?? qsTr("Git repository")
                    notes: overview.git.repository
                           ? [overview.git.ref, overview.git.path,
                              (overview.git.commit ?? "").slice(0, 8), overview.git.error]
                           : [qsTr("Deploy each new commit")]

                    ApplicationButton {
                        visible: !overview.git.repository
                        offer: overview.actions.follow
                    }
                    UiButton {
                        objectName: "application.unfollow"
                        visible: !!overview.git.repository
                        text: qsTr("Turn off")
                        refusal: overview.actions.follow.refusal
                        onClicked: overview.actions.run("unfollow", {})
                    }
                }
            ]
        }
        ApplicationTasks {
            actions: overview.actions
            info: overview.info
        }
    }
}
