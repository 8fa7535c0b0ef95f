// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>

namespace qd::kube {

/// Whether this node runs the controllers and the scheduler. Two nodes may briefly both believe
/// so; conditional writes keep that safe. A new leader awaits Cache::sync() before it acts.
class Leadership : public QObject {
    Q_OBJECT
public:
    virtual bool isLeader() const = 0;

Q_SIGNALS:
    void changed();
};

} // namespace qd::kube
