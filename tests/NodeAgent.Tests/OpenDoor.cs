using System.Net;
using ClusterMonitor.Hosting.Links;

namespace ClusterMonitor.Tests;

/// <summary>A seed's door for tests that are not about it: whoever has a certificate is let in and may say everything.</summary>
internal sealed class OpenDoor : IEnrollmentHandler
{
    public static LinkAuthorizer Guard { get; } = new(_ => null, (_, _, _) => null, new OpenDoor());

    public byte[] Greeting => [];

    public Task<byte[]> AnswerAsync(ReadOnlyMemory<byte> request, IPAddress from) => Task.FromResult<byte[]>([]);
}
