// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/saved_state.h"
#include "shared/base/result.h"

#include "shared/os/file_descriptor.h"
#include <QByteArray>
#include <QString>

namespace qd::units {

/// The engine's memory in a file, for the engine that comes after it: all of it, then each change.
/// It outlives the process and not the machine, so nothing is synced. A line at its head has the
/// format's version and the machine's start; then come records: length and CRC-32C of a CBOR map,
/// four bytes each, little-endian, and the map.
class StateLog : public StateSink {
public:
    /// `boot`: the machine's boot id.
    StateLog(QString path, QByteArray boot);
    ~StateLog() override;
    StateLog(const StateLog &) = delete;
    StateLog &operator=(const StateLog &) = delete;

    /// What an engine before this one has kept; nothing when there was none since the machine's
    /// start. A last record that is not whole was cut off with its engine. Errors: code::corrupt;
    /// code::unsupported, of a newer engine; code::io.
    Result<std::optional<SavedState>> read() const;

    bool keep(const QCborMap &changes) override;
    void keepAll(const QCborMap &everything) override;
    /// The engine ends in order: from here on there is nothing to go on with.
    void end();

private:
    QString m_path;
    QByteArray m_head;
    FileDescriptor m_file;
    qint64 m_size = 0;
    qint64 m_limit = 0; ///< then everything is written anew
    bool m_hasComplained = false;
    bool m_hasEnded = false;
};

} // namespace qd::units
