// The requests that manage SCRAM users and client quotas. They translate between the wire and admin/.
#pragma once
#include "kafka/request.h"
#include "wire/alter_client_quotas_request.h"
#include "wire/alter_client_quotas_response.h"
#include "wire/alter_user_scram_credentials_request.h"
#include "wire/alter_user_scram_credentials_response.h"
#include "wire/describe_client_quotas_request.h"
#include "wire/describe_client_quotas_response.h"
#include "wire/describe_user_scram_credentials_request.h"
#include "wire/describe_user_scram_credentials_response.h"

namespace mq::kafka {

wire::DescribeUserScramCredentialsResponse describeUserScramCredentials(
    Request& request, wire::DescribeUserScramCredentialsRequest asked);
Co<wire::AlterUserScramCredentialsResponse> alterUserScramCredentials(Request& request,
                                                                      wire::AlterUserScramCredentialsRequest asked);
wire::DescribeClientQuotasResponse describeClientQuotas(Request& request, wire::DescribeClientQuotasRequest asked);
Co<wire::AlterClientQuotasResponse> alterClientQuotas(Request& request, wire::AlterClientQuotasRequest asked);

}  // namespace mq::kafka
