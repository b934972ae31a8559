// Profiles: names for clusters, and the rule by which a command finds its own (`mq help profiles`).
//
// A file that cannot be understood ends the command with 2 and its line, an unknown name with 5.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "cli/command.h"

namespace mq::cli {

struct Profile {
  std::string brokers;                            // HOST:PORT,...
  std::map<std::string, std::string> properties;  // as for -X
  bool operator==(const Profile&) const = default;
};

// The file's text, both ways. The path is for messages.
std::map<std::string, Profile> parseProfiles(std::string_view text, const std::string& path);
std::string profileText(const std::string& name, const Profile& profile);

std::string profilesPath();
std::map<std::string, Profile> readProfiles();  // none where there is no file
Profile profileNamed(const std::string& name);
// The file is replaced at once, and only its owner can read it. Adding keeps its comments, removing does not.
void addProfile(const std::string& name, const Profile& profile);
void removeProfile(const std::string& name);

// What `mq profile use` chose last, and before that; empty: none.
struct ProfileUse {
  std::string current;
  std::string previous;
};
ProfileUse readProfileUse();
void writeProfileUse(const ProfileUse& use);

struct Destination {
  Profile profile;
  std::string reason;               // "--brokers", "profile 'prod', by MQ_PROFILE"
  std::optional<std::string> name;  // of the profile, if it is one
};
// Of what the command line says, if anything, and the surroundings of the process.
Destination findDestination(const std::optional<std::string>& brokers, const std::optional<std::string>& profile);
std::string destinationText(const Destination& destination);  // KEY=VALUE lines, without secrets

// For a command with the flags of withBrokerFlags(): writes its destination into its arguments, as if it had been
// typed. False: -X list or -X dump was answered, and the command is not to run. `mayAsk`: for a password.
bool applyDestination(Arguments& arguments, bool mayAsk = true);

// Ends the command with 2 unless librdkafka or mq knows the key and takes the value.
void checkProperty(const std::string& key, const std::string& value);

}  // namespace mq::cli
