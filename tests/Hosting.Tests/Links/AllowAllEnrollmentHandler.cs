using System.Net;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Hosting.Tests.Links;

/// <summary>
/// Provides an authorizer that allows every message from any peer with a valid certificate, for tests that do not cover authorization.
/// </summary>
internal sealed class AllowAllEnrollmentHandler : IEnrollmentHandler
{
    public static LinkAuthorizer Authorizer { get; } = new(_ => null, (_, _, _) => null, new AllowAllEnrollmentHandler());

    public byte[] Greeting => [];

    public Task<byte[]> HandleRequestAsync(ReadOnlyMemory<byte> request, IPAddress from) => Task.FromResult<byte[]>([]);
}
