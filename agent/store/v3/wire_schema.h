// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/v3/wire.h"

#include <span>

/// The field tables that drive both encodings. They are data, so each codec is compiled once.
namespace qd::kv::wire {

/// An Enum is stored as a qint32.
enum class Kind : quint8 { Bool, Enum, Int64, UInt64, Bytes, String, Message };

/// Access to a member that holds one value, an optional one, or a list.
struct Container {
    bool repeated;
    size_t (*count)(const void *member);
    void *(*at)(void *member, size_t index);
    void *(*add)(void *member); ///< appends to a list; otherwise returns the one value
};

struct Field {
    quint32 number;
    const char *name;
    Kind kind;
    void *(*member)(void *message);
    const Container *container;
    const Schema &(*schema)(); ///< of a Kind::Message
    const char *enumNames;     ///< of a Kind::Enum: in order, separated by spaces

    size_t count(const void *message) const
    {
        return container->count(member(const_cast<void *>(message)));
    }
    const void *at(const void *message, size_t index) const
    {
        return container->at(member(const_cast<void *>(message)), index);
    }
    void *add(void *message) const { return container->add(member(message)); }

    bool isNumber() const { return kind <= Kind::UInt64; }
    /// For a value of this field, if isNumber().
    quint64 number64(const void *value) const;
    void setNumber(void *value, quint64 to) const;
    /// Both encodings omit a single value that is zero or empty.
    bool isOmitted(const void *value) const;
};

struct Schema {
    std::span<const Field> fields;
};

} // namespace qd::kv::wire
