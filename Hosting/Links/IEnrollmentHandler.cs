namespace ClusterMonitor.Hosting.Links;

/// <summary>Issues certificates to joining nodes over the seed's regular port.</summary>
public interface IEnrollmentHandler
{
    /// <summary>
    /// Gets the first message sent to a joining node, which the node uses to verify the seed. The greeting is not secret and must not
    /// exceed 4 KiB.
    /// </summary>
    byte[] Greeting { get; }

    /// <param name="request">The untrusted request, at most 8 KiB in size.</param>
    Task<byte[]> HandleRequestAsync(ReadOnlyMemory<byte> request, IPAddress remoteAddress);
}
