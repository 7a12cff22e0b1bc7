using ClusterMonitor.Seed.Alerting;
using ClusterMonitor.Seed.ControlPlane.Auth;
using ClusterMonitor.Seed.Fleet.DiskScans;
using ClusterMonitor.Seed.Fleet.Projection;
using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldType;

namespace ClusterMonitor.Seed.Api;

/// <summary>Removes job output and scanned paths from the responses to viewers, wall screens and others who cannot operate.</summary>
/// <remarks>
/// Every field of every response is visited, so that a new request is covered without being added here. Input messages are never modified,
/// because they may be shared with other callers.
/// </remarks>
internal static class ViewerRedactor
{
    public static bool AppliesTo(Caller caller) => !caller.Has(Permission.Operate);

    public static IMessage Redact(IMessage response)
    {
        if (response is FleetFrame frame)
        {
            return Redact(frame);
        }

        var copy = response.Descriptor.Parser.ParseFrom(response.ToByteString());
        RedactInPlace(copy);
        return copy;
    }

    /// <summary>Avoids copying thousands of nodes several times per second. Only the status can quote a check.</summary>
    private static FleetFrame Redact(FleetFrame frame)
    {
        if (frame.Status is null)
        {
            return frame;
        }

        var copy = FleetFramePaginator.CopyWithoutStatus(frame);
        copy.Status = (StatusSummary)Redact(frame.Status);
        return copy;
    }

    private static void RedactInPlace(IMessage message)
    {
        switch (message)
        {
            // Users write the texts of these messages, and a truncated configuration body would be invalid.
            case ConfigItem or ConfigExport or StatusIncident or Attribution:
                return;
            case AuditEntry entry:
                if (entry.Action == "disk.scan")
                {
                    entry.Detail = entry.Error = "";
                }

                return;
            case AlertEvidence evidence:
                evidence.DiskUsage.Clear();
                break;
            case NodeChanges changes:
                DiskFindings.RemoveFrom(changes);
                break;

            // In the other lines, the seed or Kubernetes explains the state.
            case WorkloadLine { Kubernetes: null, State: not "stale" } line when line.Engine != CheckKind.Push.ToName():
                line.Output = "";
                break;
        }

        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            if (field.FieldType is FieldType.String or FieldType.Message)
            {
                RedactField(message, field.Accessor);
            }
        }
    }

    private static void RedactField(IMessage message, IFieldAccessor field)
    {
        switch (field.GetValue(message))
        {
            case string text when JobOutputRedactor.Redact(text) is var redacted && redacted != text:
                field.SetValue(message, redacted);
                break;
            case IMessage child:
                RedactInPlace(child);
                break;
            case IList<string> texts:
                for (var i = 0; i < texts.Count; i++)
                {
                    texts[i] = JobOutputRedactor.Redact(texts[i]);
                }

                break;
            case IEnumerable<IMessage> children:
                foreach (var child in children)
                {
                    RedactInPlace(child);
                }

                break;
        }
    }
}
