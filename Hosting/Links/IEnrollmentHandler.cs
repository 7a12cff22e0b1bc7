namespace ClusterMonitor.Hosting.Links;

/// <summary>Hands out certificates to machines that have none yet, over the port that everything else uses.</summary>
public interface IEnrollmentHandler
{
    /// <summary>
    /// The first bytes to a newcomer, sent before anything is read: they let it check the seed. Not secret; at most 4 KiB.
    /// </summary>
    byte[] Greeting { get; }

    /// <param name="request">A stranger's bytes, at most 8 KiB.</param>
    Task<byte[]> AnswerAsync(ReadOnlyMemory<byte> request, IPAddress from);
}
