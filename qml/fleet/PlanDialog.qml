// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A drain, a rollout or a rebalance, before it begins: who would go where, and who could not.
UiDialog {
    id: dialog

    required property ConsoleSession session
    readonly property TaskPlan plan: dialog.session.fleet.plan
    property string subject // the ID of the node, or the name of the unit
    readonly property bool known: dialog.plan.phase === TaskPlan.Known
    readonly property bool drains: dialog.plan.kind === "drain"
    readonly property bool rollsOut: dialog.plan.kind === "rollout"
    readonly property bool losesPods: Array.from(list.model ?? []).some(move => move.isLost)
    readonly property bool losesSites: dialog.plan.losses.length > 0
    readonly property var words: ({
            "drain": qsTr("Moves pods, volumes and units to other nodes and cordons the node. "
                          + "DaemonSets, global units and units that cannot run elsewhere stay."),
            "rollout": qsTr("Restarts the instances with the current version of the template. If "
                            + "one fails, all are rolled back. With canaries, the rollout waits "
                            + "for you to promote them."),
            "copies": qsTr("Restarts the unit with the new version, node by node. If it fails on "
                           + "one, all are rolled back. With canaries, the rollout waits for you "
                           + "to promote them."),
            "rebalance": qsTr("Redistributes the units with the fewest moves, one at a time. Stops "
                              + "if a moved unit fails.")
        })

    signal begun

    function begin(kind: string, id: string): void {
        dialog.ask(kind, id, "");
    }
    // Of a global unit: it is to get this text.
    function beginText(unit: string, text: string): void {
        dialog.ask("rollout", unit, text);
    }
    function ask(kind: string, id: string, text: string): void {
        dialog.subject = id;
        atOnce.text = "1";
        span.text = "";
        canary.text = "";
        dialog.plan.ask(kind, id, text);
        dialog.open();
        cancelButton.forceActiveFocus(Qt.TabFocusReason);
    }
    function proceed(): void {
        const amount = Number(span.text);
        dialog.plan.begin(amount * 60, Math.max(1, Number(atOnce.text)), amount,
                          Number(canary.text));
    }

    title: dialog.plan.title
    width: 640

    Connections {
        target: dialog.plan
        enabled: dialog.opened

        function onBegun(): void {
            dialog.close();
            dialog.begun();
        }
    }
    ConfirmDialog {
        id: consent

        parent: dialog.parent
        title: qsTr("Take these sites down?")
        text: Array.from(dialog.plan.losses).join("\n")
        actText: qsTr("Drain")
        onConfirmed: dialog.proceed()
    }

    contentItem: DialogBody {
        ClusterBadge {}
        DialogTitle {
            text: Format.oneLine(dialog.title)
            maximumLineCount: 1
        }
        NoticeStrip {
            width: parent.width
            radius: Theme.radius
            tone: Tone.Bad
            lines: Array.from(dialog.plan.losses).concat(
                       dialog.losesPods
                       ? [qsTr("Pods without a controller will be lost, with their data.")] : [])
        }
        MutedParagraph {
            text: dialog.words[dialog.plan.ofCopies ? "copies" : dialog.plan.kind] ?? ""
            lineHeight: 1.3
        }
        Rectangle {
            width: parent.width
            height: Math.max(140, Math.min(280, (dialog.parent?.height ?? 800) - 380))
            radius: Theme.radiusSmall
            color: Theme.sunken
            border.color: Theme.line

            SectionTitle {
                id: heading

                x: Theme.lg
                y: Theme.xs
                width: parent.width - Theme.lg * 2
                visible: list.visible
                text: qsTr("Plan")
                note: dialog.plan.summary
            }
            UiList {
                id: list

                objectName: "planMoves"
                anchors.fill: parent
                anchors.topMargin: 32
                anchors.bottomMargin: 1
                visible: dialog.plan.count > 0
                model: moves.named
                Accessible.name: qsTr("Plan")

                NamedMoves { id: moves; session: dialog.session; moves: dialog.plan.moves }
                delegate: RemarkRow {
                    width: list.width
                }
            }
            StateView {
                anchors.fill: parent
                visible: !list.visible
                kind: {
                    if (dialog.plan.phase === TaskPlan.Failed)
                        return "error";
                    return dialog.plan.phase === TaskPlan.Asking ? "loading" : "empty";
                }
                glyph: "check"
                title: {
                    if (kind === "error")
                        return qsTr("Cannot compute the plan");
                    if (kind === "loading")
                        return qsTr("Computing the plan");
                    if (dialog.plan.ofCopies)
                        return qsTr("All nodes are up to date");
                    return dialog.rollsOut ? qsTr("All instances are up to date")
                                           : qsTr("No units to move");
                }
                text: kind === "error" ? dialog.plan.trouble : ""
            }
        }
        Row {
            spacing: Theme.md
            visible: dialog.drains || dialog.rollsOut

            Column {
                spacing: Theme.xs

                FormLabel {
                    text: atOnce.label
                }
                UiField {
                    id: atOnce

                    objectName: "planAtOnce"
                    width: 189
                    label: qsTr("Max parallel")
                    validator: IntValidator {
                        bottom: 1
                        top: 1000
                    }
                }
            }
            Column {
                spacing: Theme.xs

                FormLabel {
                    text: span.label
                }
                UiField {
                    id: span

                    objectName: "planSpan"
                    width: 189
                    label: dialog.drains ? qsTr("Deadline (minutes)") : qsTr("Pause (seconds)")
                    placeholderText: dialog.drains ? qsTr("none") : qsTr("at least 5")
                    validator: IntValidator {
                        bottom: 0
                        top: 10000
                    }
                }
            }
            Column {
                visible: dialog.rollsOut
                spacing: Theme.xs

                FormLabel {
                    text: canary.label
                }
                UiField {
                    id: canary

                    objectName: "planCanary"
                    width: 189
                    label: qsTr("Canaries")
                    placeholderText: qsTr("none")
                    validator: IntValidator {
                        bottom: 0
                        top: 1000
                    }
                }
            }
        }
        ErrorText {
            visible: dialog.known && text !== ""
            text: dialog.plan.trouble
            maximumLineCount: 3
        }
        DialogButtons {
            UiButton {
                id: cancelButton

                text: qsTr("Cancel")
                onClicked: dialog.close()
            }
            UiButton {
                objectName: "planBegin"
                primary: !danger
                danger: dialog.losesPods || dialog.losesSites
                text: dialog.losesPods ? qsTr("Delete pods and drain")
                    : dialog.drains ? qsTr("Drain")
                    : dialog.rollsOut ? qsTr("Roll out") : qsTr("Rebalance")
                enabled: dialog.known && (dialog.drains || dialog.plan.count > 0)
                         && dialog.session.mayOperate
                onClicked: {
                    if (dialog.losesSites)
                        consent.ask(dialog.session.nodes.nameOfNode(dialog.subject));
                    else
                        dialog.proceed();
                }
            }
        }
    }
}
