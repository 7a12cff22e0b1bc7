using Microsoft.AspNetCore.Http.Metadata;

namespace ClusterMonitor.Seed.Web.Endpoints;

/// <summary>Overrides the server's limit on the size of a request body, in bytes, for one endpoint.</summary>
internal sealed record BodySizeLimit(long? MaxRequestBodySize) : IRequestSizeLimitMetadata;
