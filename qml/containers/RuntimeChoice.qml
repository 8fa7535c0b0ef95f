// SPDX-License-Identifier: GPL-3.0-or-later
import Quarterdeck

// Chooses a container runtime.
FormChoice {
    label: qsTr("Runtime")
    choices: [
        {
            "id": "native",
            "name": qsTr("Native")
        },
        {
            "id": "docker",
            "name": "Docker"
        }
    ]
}
