// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/users.h"
#include "shared/os/file_descriptor.h"

namespace qd::nativeruntime {

/// The root of an image or a container. This is the agent's only way to the files in it: symbolic
/// links and ".." resolve inside the root, also while the container changes them.
class RootDirectory {
public:
    static Result<RootDirectory> open(const QString &path);
    /// The merged, read-only view of a directory `layers` (see layer_stack.h). It is not attached
    /// to any mount namespace.
    static Result<RootDirectory> openLayers(const QString &path);

    /// Reads a regular file. Errors: code::notFound, code::limit, code::badInput for another type
    /// of file, code::io.
    Result<QByteArray> readFile(const QString &path, qsizetype maxBytes) const;
    /// An O_PATH descriptor. Error code::notFound also if the path is not a directory.
    Result<FileDescriptor> openDirectory(const QString &path) const;
    /// An O_PATH descriptor of any type of file. What is missing of the path is created as
    /// directories with the root's mode.
    Result<FileDescriptor> openOrCreate(const QString &path) const;
    /// An O_PATH descriptor, opened with these additional flags.
    Result<FileDescriptor> resolve(const QString &path, int flags) const;
    /// Resolves USER[:GROUP] with the account files in this root; they may be missing.
    Result<Credentials> lookUpUser(const QString &spec) const;

private:
    explicit RootDirectory(FileDescriptor root)
        : m_root(std::move(root))
    {
    }

    FileDescriptor m_root;
};

} // namespace qd::nativeruntime
