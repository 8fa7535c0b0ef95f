// SPDX-License-Identifier: GPL-3.0-or-later
import QtQuick
import Quarterdeck
import Quarterdeck.Models

// A session's outcomes and notifications, as a deck of cards in the free part of the menu bar.
// The deck spreads out under the pointer. A failure stays until it is closed or the view changes.
Item {
    id: toasts

    required property ConsoleSession session
    readonly property int maxCards: 6
    // In each ten seconds; further notifications are only counted.
    readonly property int maxNotifications: 3
    property int notifications: 0
    readonly property bool spread: pointer.hovered

    // Replaces a card with the same title and text. The fields of `card` are optional.
    function add(card: var): void {
        const full = Object.assign({
            "tone": Tone.Good,
            "title": "",
            "text": "",
            "lifetime": 4000,
            "undoId": 0,
            "kind": "",
            "key": "",
            "node": "",
            "notification": false,
            "summary": false,
            "settled": false
        }, card);
        for (let i = cards.count - 1; i >= 0; --i) {
            const old = cards.get(i);
            const same = old.title === full.title && old.text === full.text;
            if (same && old.undoId !== 0 && full.undoId === 0)
                return;
            if (same || (old.summary && full.summary))
                cards.remove(i);
        }
        if (cards.count >= toasts.maxCards)
            cards.remove(0);
        cards.append(full);
    }
    // Closes the outcomes of the previous view, except that of an action that has just left it.
    function leaveView(): void {
        for (let i = cards.count - 1; i >= 0; --i) {
            if (cards.get(i).settled && !cards.get(i).notification)
                cards.remove(i);
        }
    }

    height: deck.childrenRect.height
    visible: cards.count > 0

    HoverHandler {
        id: pointer
    }
    ListModel {
        id: cards
    }
    Timer {
        id: rateWindow

        interval: 10000
        onTriggered: toasts.notifications = 0
    }
    Connections {
        target: toasts.session

        function onDone(what: string): void {
            toasts.add({
                "title": what
            });
        }
        function onFailed(what: string, why: string): void {
            toasts.add({
                "tone": Tone.Bad,
                "title": what,
                "text": why,
                "lifetime": 0
            });
        }
        function onNotify(tone: int, title: string, text: string, kind: string, key: string,
                          node: string): void {
            rateWindow.start();
            const excess = ++toasts.notifications - toasts.maxNotifications;
            toasts.add(Object.assign({
                "lifetime": 8000,
                "notification": true
            }, excess > 0 ? {
                "tone": Tone.Warn,
                "title": qsTr("More notifications: %1").arg(excess),
                "text": qsTr("See the notification history."),
                "summary": true
            } : {
                "tone": tone,
                "title": title,
                "text": text,
                "kind": kind,
                "key": key,
                "node": node
            }));
        }
    }
    Connections {
        target: toasts.session.undoStack

        function onOffered(id: int, label: string): void {
            toasts.add({
                "title": label,
                "undoId": id,
                "lifetime": 12000
            });
        }
    }
    Item {
        id: deck

        width: parent.width

        Repeater {
            id: repeater

            model: cards

            ToastCard {
                id: card

                required property int index
                required property var model
                readonly property int depth: cards.count - 1 - card.index
                // The next newer card. The count makes the binding follow the deck.
                readonly property Item above: repeater.count > card.index + 1 && card.index >= 0
                                              ? deck.children[card.index + 1] ?? null : null

                y: !card.above ? 0 : toasts.spread ? card.above.y + card.above.height + Theme.xs
                                                   : Math.min(card.depth, 1) * 2
                width: deck.width
                height: card.above && !toasts.spread ? card.above.height : card.implicitHeight
                covered: card.depth > 0 && !toasts.spread
                expanded: toasts.spread
                tone: card.model.tone ?? 0
                title: card.model.title ?? ""
                text: card.model.text ?? ""
                actionText: card.model.undoId ? qsTr("Undo") : card.model.kind ? qsTr("Show") : ""
                actionEnabled: !card.model.undoId || toasts.session.mayOperate
                onActivated: {
                    const session = toasts.session;
                    const [undoId, kind, key, node] = [card.model.undoId, card.model.kind,
                        card.model.key, card.model.node];
                    cards.remove(card.index);
                    if (undoId)
                        session.undoStack.undo(undoId);
                    else
                        session.showObject(kind, key, node);
                }
                clickable: !!card.model.kind
                onDismissed: cards.remove(card.index)

                Timer {
                    running: card.model.lifetime > 0 && !toasts.spread
                    interval: card.model.lifetime ?? 0
                    onTriggered: cards.remove(card.index)
                }
                Timer {
                    running: true
                    interval: 500
                    onTriggered: cards.setProperty(card.index, "settled", true)
                }
            }
        }
    }
}
