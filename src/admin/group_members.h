// How messages name the members of a group. A Member has id, instance, clientId and host.
#pragma once
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

namespace mq::admin {

// The reason in the LeaveGroup request of an administrator.
inline constexpr std::string_view kKickReason = "mq group kick";

// "i1 (consumer-1 at /127.0.0.1)"
template <class Member>
std::string nameOfMember(const Member& member) {
  return fmt::format("{} ({} at {})", member.instance.value_or(member.id), member.clientId, member.host);
}

// The first few, and the number of the others.
template <class Member>
std::string namesOfMembers(const std::vector<Member>& members) {
  constexpr size_t kNamed = 5;
  std::string names;
  for (size_t i = 0; i < members.size() && i < kNamed; ++i) names += (i > 0 ? ", " : "") + nameOfMember(members[i]);
  if (members.size() > kNamed) names += fmt::format(" and {} more", members.size() - kNamed);
  return names;
}

// By its member id or its group instance id. Null: there is none.
template <class Member>
const Member* findMember(const std::vector<Member>& members, const std::string& id) {
  const auto found =
      std::ranges::find_if(members, [&](const Member& one) { return one.id == id || one.instance == id; });
  return found == members.end() ? nullptr : &*found;
}

}  // namespace mq::admin
