// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/disk/partition_table.h"
#include "agent/update/disk/release_file.h"

namespace qd::update {

/// A system partition. The image starts at its first byte, and its last kHeaderBytes hold the
/// release's header.
struct Slot {
    Partition partition;
    std::optional<Manifest> manifest; ///< from the header, whose signature is not checked

    qint64 capacityBytes() const { return partition.sizeBytes - kHeaderBytes; }
};

/// The A/B life cycle of a disk. It keeps no state, so any thread may use a copy. All calls block.
///
/// An update is invalidate(), writeImage() for each piece, and activate(). Whichever call is
/// interrupted, the disk boots a complete version.
class SystemDisk {
public:
    explicit SystemDisk(QString path);

    /// Creates a sparse image file with USR-A (partition 3) marked successful and USR-B (4) empty.
    static Result<SystemDisk> createFile(const QString &path, qint64 slotBytes);

    const QString &path() const { return m_path; }
    Result<QList<Slot>> allSlots() const;
    Result<Slot> slot(int number) const;
    /// The system partition that is not `number`.
    Result<Slot> otherSlot(int number) const;

    /// The boot loader's step: chooses a slot and uses up one of its tries. Error code::notFound if
    /// none is bootable.
    Result<Slot> selectForBoot() const;
    /// The same, but passes over a slot that fails `check` and makes it unbootable, if another one
    /// passes.
    Result<Slot> selectForBoot(const std::function<Result<void>(const Slot &)> &check) const;
    /// Sets successful and clears tries. The priority stays, so a staged update remains first.
    Result<void> markSuccessful(int number) const;
    /// Makes a slot the next to boot. Error code::conflict if it has never booted successfully.
    Result<void> prioritize(int number) const;
    /// Makes a slot unbootable and erases its header, but keeps the image's bytes. Error
    /// code::conflict unless the other slot is bootable and marked successful.
    Result<void> invalidate(int number) const;

    /// Errors: code::noSpace; code::limit beyond the capacity; code::conflict for a bootable slot.
    Result<void> writeImage(const Slot &slot, qint64 offset, QByteArrayView bytes) const;
    Result<QByteArray> readImage(const Slot &slot, qint64 offset, qint64 size) const;
    /// Flushes what was written. Call it before recording a resume offset.
    Result<void> sync() const;
    /// Checks the signature of the slot's header and the hash of its image, reading both from the
    /// disk. Errors: code::denied, code::corrupt.
    Result<Manifest> verify(int number, const QByteArrayList &publicKeys) const;
    /// Writes the header and calls verify(). Only then gives the slot the highest priority and one
    /// try.
    Result<Manifest>
    activate(int number, const QByteArray &header, const QByteArrayList &publicKeys) const;

private:
    QString m_path;
};

} // namespace qd::update
