using System.Security.Cryptography.X509Certificates;

namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <summary>
/// Handles enrollment on a seed that does not hold the CA. Redirects joining peers to the first seed, which created their tokens, and
/// forwards renewal requests to that seed.
/// </summary>
/// <param name="onRejected">Called with an empty peer name, the peer description and the reason for each redirected request.</param>
internal sealed class EnrollmentRedirector(
    X509Certificate2 authority, IssuingSeedClient issuingSeed, TimeProvider time, Action<string, string, string> onRejected)
        : ICertificateIssuer
{
    public byte[] Greeting => EnrollmentHandler.CreateGreeting(authority, time);

    public Task<byte[]> HandleRequestAsync(ReadOnlyMemory<byte> request, IPAddress remoteAddress)
    {
        var reason = $"this seed does not issue certificates; join through {issuingSeed.Name} at {issuingSeed.Address} with the same token";
        onRejected("", $"join request from {remoteAddress}", reason);
        return Task.FromResult(new EnrollmentResponse { Refusal = reason, IssuerAddress = issuingSeed.Address.ToString() }.ToByteArray());
    }

    public async Task<CertificateIssued> RenewAsync(PeerIdentity peer, CertificateRenewalRequest request)
    {
        if (request.Role.Length > 0)
        {
            // The request was already forwarded by another seed. Reject it so that the sender tries the next seed.
            return new CertificateIssued { Refusal = "this seed does not issue certificates" };
        }

        return await issuingSeed
            .RequestCertificateAsync(new CertificateRenewalRequest
            {
                CertificateRequest = request.CertificateRequest,
                Role = peer.Role,
                Name = peer.Name,
                NodeId = peer.NodeId,
                Serial = peer.Serial,
            })
            .ConfigureAwait(false);
    }
}
