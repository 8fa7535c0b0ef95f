// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// The selected node: why it is in its state, its two slots, its settings and its actions.
DetailPane {
    id: details

    required property UpdateActions actions
    readonly property UpdatesModel model: details.actions.model
    readonly property var node: details.model.nodes.current
    readonly property var target: ({ "node": details.node.id })
    readonly property var partitions: details.node.partitions ?? []
    readonly property var skipped: details.node.skippedVersions ?? []
    readonly property bool mayOperate: details.model.mayChange && details.ageText === ""
    readonly property bool mayAdminister: details.mayOperate && details.model.mayAdminister
    readonly property string obstacle: details.model.nodes.rollbackObstacle
    readonly property var settings: [
        {
            "label": qsTr("Channel"), "value": details.node.group, "title": qsTr("Change channel"),
            "text": qsTr("A node follows a channel through its group. It keeps its version until "
                         + "the group offers a newer one."),
            "fields": () => [{ "key": "group", "label": qsTr("Group"), "wide": true,
                "choices": details.node.server ? undefined : details.actions.choices(
                    details.actions.groups.map(group => group.name), "") }]
        },
        {
            "label": qsTr("Strategy"), "value": details.node.strategy,
            "title": qsTr("Change reboot strategy"),
            "text": qsTr("The strategy decides how a node reboots into an installed update."),
            "fields": () => [{ "key": "strategy", "label": qsTr("Strategy"), "wide": true,
                "choices": [
                    { "id": "best-effort", "name": qsTr("best-effort: use the lock if etcd runs") },
                    { "id": "etcd-lock", "name": qsTr("etcd-lock: always wait for the lock") },
                    { "id": "reboot", "name": qsTr("reboot: do not wait for the lock") },
                    { "id": "off", "name": qsTr("off: never reboot automatically") }] }]
        },
        {
            "label": qsTr("Window"), "title": qsTr("Edit maintenance window"),
            "value": details.node.windowStart ? qsTr("%1 for %2").arg(details.node.windowStart)
                                                    .arg(details.node.windowLength)
                                              : qsTr("any time"),
            "text": qsTr("Automatic reboots wait for the window. Leave both fields empty to allow "
                         + "them at any time."),
            "fields": () => [
                { "key": "windowStart", "label": qsTr("Start"),
                  "example": qsTr("such as %1").arg("Sun 02:00") },
                { "key": "windowLength", "label": qsTr("Length"),
                  "example": qsTr("such as %1").arg("1h30m") }]
        }
    ]

    function confirm(method: string, title: string, actText: string, text: string): void {
        details.actions.confirmCall(method, details.target, {
            title, actText, text, "subject": details.title, "danger": true,
            "done": qsTr("%1 accepted the request").arg(details.title)
        });
    }

    title: details.model.nodes.currentCells[NodeUpdateTable.Name] ?? ""
    subtitle: [details.node.version, details.node.board].filter(part => part).join(" · ")
    stateText: details.model.nodes.currentCells[NodeUpdateTable.State] ?? ""
    tone: details.model.nodes.currentTone
    ageText: details.model.nodes.currentAge
             || (details.node.stale ? qsTr("last known: the node is unreachable") : "")

    NodeActions {
        id: nodeActions

        session: details.model.session as ConsoleSession
    }
    DetailBody {
        anchors.fill: parent
        anchors.topMargin: details.headHeight
        least: sections.height + Theme.lg

        Column {
            id: sections

            x: Theme.lg
            width: details.width - Theme.lg * 2
            spacing: Theme.md

            NoticeStrip {
                width: parent.width
                radius: Theme.radius
                tone: details.tone
                lines: [details.node.reason ?? ""]
            }
            Flow {
                width: parent.width
                spacing: Theme.sm

                UiButton {
                    objectName: "checkNode"
                    text: qsTr("Check now")
                    enabled: details.mayOperate && !!details.node.board
                    onClicked: details.model.act("update.check", details.target,
                        qsTr("%1 has checked for an update").arg(details.title),
                        qsTr("%1 cannot check for an update").arg(details.title))
                }
                UiButton {
                    objectName: "retryNode"
                    visible: details.skipped.length > 0 || details.node.state === "Failed"
                    text: qsTr("Retry")
                    enabled: details.mayOperate
                    onClicked: {
                        const id = details.node.id;
                        const name = details.title;
                        details.actions.confirm({
                            "title": qsTr("Retry the update?"), "actText": qsTr("Retry"),
                            "text": qsTr("The node may install %1 again, and restart.").arg(
                                details.skipped.join(", ") || qsTr("the update")),
                            "subject": name, "act": () => details.model.retry(id, name)
                        });
                    }
                }
                UiButton {
                    objectName: "updates.reboot"
                    text: qsTr("Reboot")
                    enabled: details.mayAdminister
                    onClicked: nodeActions.reboot([details.node.id])
                }
                UiButton {
                    objectName: "rollBack"
                    danger: true
                    text: qsTr("Roll back")
                    enabled: details.mayAdminister && details.obstacle === ""
                    onClicked: details.confirm("update.rollback", qsTr("Roll back this node?"),
                        text, qsTr("It reboots from %1 into %2.").arg(details.node.version)
                            .arg(details.partitions.find(slot => !slot.running).version))
                }
                UiButton {
                    visible: ["NeedReboot", "Rebooting"].includes(details.node.state)
                    text: qsTr("Cancel reboot")
                    enabled: details.mayOperate
                    onClicked: details.model.act("update.cancelReboot", details.target,
                        qsTr("Cancelled the reboot of %1").arg(details.title),
                        qsTr("Cannot cancel the reboot of %1").arg(details.title))
                }
                UiButton {
                    visible: details.node.state === "NeedReboot" && !!details.node.newVersion
                    text: qsTr("Discard update")
                    enabled: details.mayOperate
                    onClicked: details.confirm("update.reset", qsTr("Discard the update?"), text,
                        qsTr("The node does not boot %1 unless it downloads it again.")
                            .arg(details.node.newVersion))
                }
            }
            MutedParagraph {
                visible: details.obstacle !== ""
                text: qsTr("Cannot roll back: %1").arg(details.obstacle)
                font.pixelSize: Theme.small
            }
            Row {
                spacing: Theme.md

                Repeater {
                    model: details.partitions.length

                    SystemSlotCard {
                        required property int index

                        width: (sections.width - Theme.md) / 2
                        slot: details.partitions[index] ?? ({})
                    }
                }
            }
            Column {
                Repeater {
                    model: details.settings.length

                    Row {
                        id: setting

                        required property int index
                        readonly property var spec: details.settings[setting.index]

                        FieldGrid {
                            y: 6
                            width: sections.width - change.width
                            fields: [{ "label": setting.spec.label,
                                       "value": setting.spec.value ?? "" }]
                        }
                        UiButton {
                            id: change

                            objectName: "editSetting" + setting.index
                            ghost: true
                            glyph: "edit"
                            hint: setting.spec.title
                            enabled: details.mayAdminister
                            onClicked: details.actions.configure(details.node, setting.spec.title,
                                setting.spec.text, setting.spec.fields())
                        }
                    }
                }
            }
            FieldGrid {
                width: parent.width
                fields: [
                    { "label": qsTr("Downloaded"), "value": details.node.state !== "Downloading"
                        ? "" : qsTr("%1 of %2").arg(Format.bytes(details.node.doneBytes))
                                   .arg(Format.bytes(details.node.totalBytes)) },
                    { "label": qsTr("Skips"), "value": details.skipped.join(", ") },
                    { "label": qsTr("Server"),
                      "value": details.node.server || qsTr("this cluster") },
                    { "label": qsTr("Lock group"), "value": details.node.lockGroup ?? "" },
                    { "label": qsTr("Last check"),
                      "value": Format.moment(details.node.lastCheck) || qsTr("never") },
                    { "label": qsTr("Next check"), "value": Format.moment(details.node.nextCheck) }
                ]
            }
        }
    }
}
