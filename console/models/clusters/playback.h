// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/feature_model.h"

namespace qd::models {

/// The position in a session's capture. Times are milliseconds since 1970; 0 in a live session.
class Playback : public qd::models::FeatureModel {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(double start MEMBER m_start NOTIFY loaded)
    Q_PROPERTY(double end MEMBER m_end NOTIFY loaded)
    /// The newest events between start and end, oldest first: {time, tone, text}.
    Q_PROPERTY(QVariantList marks MEMBER m_marks NOTIFY loaded)
    Q_PROPERTY(double position READ position WRITE seek NOTIFY moved)

public:
    static constexpr qsizetype kMaxMarks = 500;

    using FeatureModel::FeatureModel;

    double position() const;
    void seek(double time);
    /// Moves to the next (1) or previous (-1) mark, or to the end or start if there is none.
    Q_INVOKABLE void step(int direction);

Q_SIGNALS:
    void loaded();
    void moved();

protected:
    void setClient(session::Client *client) override;

private:
    capture::ReplayClient *m_replay = nullptr;
    double m_start = 0;
    double m_end = 0;
    QVariantList m_marks;
    QList<qint64> m_stops;
};

} // namespace qd::models
