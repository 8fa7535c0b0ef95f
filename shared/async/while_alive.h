// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QPointer>

namespace qd {

/// A continuation for QFuture::then() that is skipped once `context` is destroyed. Use it instead
/// of then(context, function), which in Qt 6.4 asserts if the context is destroyed first.
template <class Function>
auto whileAlive(QObject *context, Function function)
{
    return [alive = QPointer(context),
            function = std::move(function)]<class T>(const Result<T> &result) -> void {
        if (alive)
            QMetaObject::invokeMethod(alive.data(), [function, result] { function(result); });
    };
}

} // namespace qd
