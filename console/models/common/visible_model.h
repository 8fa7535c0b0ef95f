// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"

#include <QDeadlineTimer>
#include <QTimer>

namespace qd::models {

/// Base class of a model that is subscribed only while it is active, and that limits how often it
/// recomputes its properties.
class VisibleModel : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ANONYMOUS
    Q_PROPERTY(bool active MEMBER m_active NOTIFY scopeChanged)
public:
    explicit VisibleModel(QObject *parent = nullptr);

Q_SIGNALS:
    /// The model subscribes again.
    void scopeChanged();

protected:
    /// `client` is null while the model is inactive or has no cluster.
    virtual void follow(session::Client *client) = 0;
    virtual void refresh() = 0;
    /// Schedules refresh(). It runs at most once in `m_throttleMs`, and only while active.
    void invalidate();
    std::function<void()> invalidator()
    {
        return [this] { invalidate(); };
    }

    int m_throttleMs = 100;

private:
    void setClient(session::Client *client) final;

    session::Client *m_client = nullptr;
    bool m_active = false;
    bool m_isDirty = false;
    QDeadlineTimer m_loading; ///< until then, the first snapshots are shown without delay
    QTimer m_followTimer;
    QTimer m_refreshTimer;
};

} // namespace qd::models
