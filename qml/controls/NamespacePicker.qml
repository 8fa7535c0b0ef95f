// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

// Chooses one, several or all namespaces for a list.
FormChoice {
    id: picker

    required property var namespaces
    // Comma-separated. Empty: all.
    property string selected

    signal picked(string list)

    width: 150
    label: qsTr("Namespace")
    showsLabel: false
    setsValue: false
    multiple: true
    choices: [{"id": "", "name": qsTr("All namespaces")},
              ...Array.from(picker.namespaces, name => ({"id": name, "name": name}))]
    value: picker.selected
    onChosen: value => picker.picked(value)
}
