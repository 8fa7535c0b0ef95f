// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/base/result.h"

namespace qd {

QString Error::text() const
{
    return cause ? message + QStringLiteral(": ") + cause->text() : message;
}

Error Error::during(const QString &what) const
{
    return Error{code, what, {}, std::make_shared<const Error>(*this)};
}

Error Error::as(const QString &otherCode) &&
{
    code = otherCode;
    return std::move(*this);
}

Error Error::with(const QString &key, const QString &value) &&
{
    detail.insert(key, value);
    return std::move(*this);
}

tl::unexpected<Error> fail(const QString &errorCode, const QString &message)
{
    return fail(Error{errorCode, message, {}, nullptr});
}

tl::unexpected<Error> fail(Error error)
{
    return tl::unexpected<Error>(std::move(error));
}

} // namespace qd
