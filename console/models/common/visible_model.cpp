// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/visible_model.h"

namespace qd::models {
namespace {

constexpr int kLoadingMs = 1000;
constexpr int kLoadingThrottleMs = 50;

} // namespace

VisibleModel::VisibleModel(QObject *parent)
    : FeatureModel(parent)
{
    // Deferred, because QML sets several properties in a row.
    m_followTimer.setSingleShot(true);
    connect(this, &VisibleModel::scopeChanged, &m_followTimer, qOverload<>(&QTimer::start));
    connect(&m_followTimer, &QTimer::timeout, this, [this] {
        follow(m_active ? m_client : nullptr);
        m_loading.setRemainingTime(kLoadingMs);
        m_refreshTimer.stop();
        invalidate();
    });
    m_refreshTimer.setSingleShot(true);
    connect(&m_refreshTimer, &QTimer::timeout, this, [this] {
        if (!std::exchange(m_isDirty, false) || !m_active || !session())
            return;
        refresh();
        m_refreshTimer.start(m_loading.hasExpired() ? m_throttleMs : kLoadingThrottleMs);
    });
}

void VisibleModel::setClient(session::Client *client)
{
    m_client = client;
    follow(nullptr);
    m_followTimer.start();
}

void VisibleModel::invalidate()
{
    m_isDirty = true;
    if (m_active && !m_refreshTimer.isActive())
        m_refreshTimer.start(0);
}

} // namespace qd::models
