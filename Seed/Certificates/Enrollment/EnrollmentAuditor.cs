namespace ClusterMonitor.Seed.Certificates.Enrollment;

/// <param name="Error">The rejection reason, or an empty string if the request succeeded.</param>
internal sealed record EnrollmentEvent(string Action, string Name, string Detail, string Error = "");

/// <summary>Audits replaced hosts and rejected joins. Rejections are deduplicated and rate-limited, because agents retry.</summary>
internal sealed class EnrollmentAuditor(TimeProvider time, Action<EnrollmentEvent> append)
{
    private readonly RejectionReporter _rejections = new(time, rejection =>
    {
        var (name, peer, reason) = rejection;
        append(new EnrollmentEvent("node.join", name, peer, reason));
    });

    public void RecordRejection(string name, IPAddress address, string reason) => _rejections.Add(name, $"from {address}", reason);

    public void RecordReplacement(CertificateEntry previous, TokenEntry token, IPAddress address) => append(
        new EnrollmentEvent("node.replace", previous.Name, $"from {address}, token {token.Id}, previous certificate {previous.Serial}"));
}
