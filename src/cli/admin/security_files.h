// The directory that `mq security init` creates: its nodes, their settings and the clients' settings, as text.
//
//   authorities/     the two authorities with their keys; no node needs them
//   ca.pem           what clients trust
//   node-ID/         everything that one node needs
//   clients/         client certificates
//   ADMIN.properties, ADMIN.conf    the first admin's settings for Java and for librdkafka
#pragma once
#include <string>
#include <vector>

#include "cli/profiles.h"

namespace mq::cli {

struct SecureNode {
  int32_t id = 0;
  std::string host;
  uint16_t port = 0;  // 0: a dedicated controller
  uint16_t peerPort = 0;

  std::string folder() const;                         // "node-1"
  std::vector<std::string> certificateHosts() const;  // a loopback host comes with its other names
};

// Appends the nodes of words like [ID@]HOST[:PORT[:PEER-PORT]], with defaults that differ from the nodes before them.
// A word that is not of that form, or that repeats an id or an address, is a usage error.
// Dedicated controllers have the form [ID@]HOST[:PEER-PORT].
void addSecureNodes(const std::vector<std::string>& words, std::vector<SecureNode>& nodes, bool areBrokers = true);

struct NodeSettingsInput {
  std::vector<SecureNode> controllers;
  std::string admin;
  std::string filesAt;  // where the node will find the files of its folder
  std::string dataDir;
};
std::string nodeSettingsText(const SecureNode& node, const NodeSettingsInput& input);

// The settings of a client that logs in with a password.
Profile adminProfile(const std::vector<SecureNode>& nodes, const std::string& authorityPath, const std::string& user,
                     const std::string& password);
std::string librdkafkaSettingsText(const Profile& profile);
std::string javaSettingsText(const Profile& profile);

}  // namespace mq::cli
