// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/os/file_descriptor.h"
#include "shared/os/files.h"

#include <QStringList>

namespace qd::host {

/// A handle that keeps a network namespace alive. The process itself stays in the namespace in
/// which it started, and enters another only for the duration of a call.
class NetworkNamespace {
public:
    static Result<NetworkNamespace> create();
    static Result<NetworkNamespace> open(const QString &path);
    static Result<NetworkNamespace> current();

    int descriptor() const { return m_handle.get(); }
    /// A path by which other processes can open the namespace while this handle exists.
    QString path() const;

    /// Calls `function` inside the namespace. If it cannot be entered, returns an error where
    /// `function` returns a Result, and otherwise an empty value.
    template <class Function>
    auto call(Function function) const -> decltype(function())
    {
        if (!enter()) {
            if constexpr (requires { function().error(); })
                return errnoFailure(QStringLiteral("cannot enter a network namespace"));
            return {};
        }
        auto result = function();
        leave();
        return result;
    }

    /// Runs commands of ip(8), such as "link set lo up", and stops at the first that fails.
    Result<void> configure(const QStringList &commands) const;
    /// Each setting is a path below /proc/sys/net, "=" and a value.
    Result<void> setSysctls(const QStringList &settings) const;

private:
    explicit NetworkNamespace(FileDescriptor handle);
    bool enter() const;
    static void leave();

    FileDescriptor m_handle;
};

} // namespace qd::host
