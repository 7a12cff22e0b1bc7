using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Seed.Trust.Enrolment;

/// <summary>
/// The desk of a seed that has no authority: it sends newcomers to the first seed, which made their tokens, and passes on to it what peers
/// ask.
/// </summary>
/// <param name="refused">Hears who was sent on: name, from where, why.</param>
internal sealed class EnrollmentRedirector(
    X509Certificate2 authority, FirstSeed first, TimeProvider time, Action<string, string, string> refused) : ICertificateIssuer
{
    public byte[] Greeting => EnrollmentHandler.Greet(authority, time);

    public Task<byte[]> AnswerAsync(ReadOnlyMemory<byte> request, IPAddress from)
    {
        var why = $"this seed gives no certificates, {first.Name} does: join by {first.Address}, with the same token";
        refused("", $"newcomer at {from}", why);
        return Task.FromResult(new EnrolmentAnswer { Refusal = why }.ToByteArray());
    }

    public async Task<CertificateIssued> RenewAsync(PeerIdentity peer, CertificateWanted wanted)
    {
        if (wanted.Role.Length > 0)
        {
            // Another seed has passed it on; it asks the next one.
            return new CertificateIssued { Refusal = "this seed gives no certificates" };
        }

        return await first
            .AskAsync(new CertificateWanted
            {
                CertificateRequest = wanted.CertificateRequest,
                Role = peer.Role,
                Name = peer.Name,
                NodeId = peer.NodeId,
                Serial = peer.Serial,
            })
            .ConfigureAwait(false);
    }
}
