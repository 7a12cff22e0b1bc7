using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterMonitor.Client.Formatting;

namespace ClusterMonitor.Client.Dtos;

/// <summary>
/// JSON helpers for command output and the web UI. Scripts depend on the report fields, so existing fields must not be removed or changed.
/// </summary>
internal static class Json
{
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static JsonTypeInfo<T> GetTypeInfo<T>() => (JsonTypeInfo<T>)ReportJsonContext.Default.GetTypeInfo(typeof(T))!;

    public static string Serialize<T>(T report)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, WriterOptions);
        JsonSerializer.Serialize(writer, report, GetTypeInfo<T>());
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    public static void Write<T>(Utf8JsonWriter writer, string name, T report)
    {
        writer.WritePropertyName(name);
        JsonSerializer.Serialize(writer, report, GetTypeInfo<T>());
    }

    /// <summary>Converts Unix time in milliseconds to a timestamp. Returns null for 0, which means that the time is not set.</summary>
    public static DateTimeOffset? ToTimestamp(long unixMs) => unixMs > 0 ? TimestampFormat.ToDateTimeOffset(unixMs) : null;

    /// <summary>Returns null for NaN and infinity, which JSON cannot represent.</summary>
    public static double? FiniteOrNull(double value) => double.IsFinite(value) ? value : null;

    /// <summary>Converts a duration to milliseconds.</summary>
    /// <param name="microseconds">The duration in microseconds, or 0 if it was not measured.</param>
    public static double? ToMilliseconds(long microseconds) => microseconds > 0 ? microseconds / 1000.0 : null;

    public static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;

    /// <summary>Sorts labels or attributes by key so that the output is deterministic.</summary>
    public static SortedList<string, string> ToSortedMap(IDictionary<string, string>? map) =>
        new(map ?? new Dictionary<string, string>(), StringComparer.Ordinal);

    /// <summary>Extracts the host and port from an actor system address.</summary>
    public static string GetHostAndPort(string address) => address[(address.LastIndexOf('@') + 1)..];
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, Converters = [typeof(UtcTimestampConverter)])]
[JsonSerializable(typeof(FleetDto))]
[JsonSerializable(typeof(StatusDto))]
[JsonSerializable(typeof(BoardDto))]
[JsonSerializable(typeof(IEnumerable<BoardInfoDto>))]
[JsonSerializable(typeof(ExplorerDto))]
[JsonSerializable(typeof(MutesDto))]
[JsonSerializable(typeof(IEnumerable<MetricShorthandDto>))]
[JsonSerializable(typeof(CompletionsDto))]
[JsonSerializable(typeof(CsvDto))]
[JsonSerializable(typeof(NodeDetailDto))]
[JsonSerializable(typeof(IEnumerable<NodeChartDto>))]
[JsonSerializable(typeof(SuggestionDto))]
[JsonSerializable(typeof(Configuration.RuleSuggestion))]
[JsonSerializable(typeof(IEnumerable<SeriesDto>))]
[JsonSerializable(typeof(TopDto))]
[JsonSerializable(typeof(ReportDto))]
[JsonSerializable(typeof(ListedProcessDto))]
[JsonSerializable(typeof(MetricNameDto))]
[JsonSerializable(typeof(MetricDto))]
[JsonSerializable(typeof(ChangesDto))]
[JsonSerializable(typeof(DiskUsageDto))]
[JsonSerializable(typeof(DiskScanRequest))]
[JsonSerializable(typeof(BacktestRequest))]
[JsonSerializable(typeof(BacktestDto))]
[JsonSerializable(typeof(KubernetesDto))]
[JsonSerializable(typeof(WorkloadsDto))]
[JsonSerializable(typeof(ProcessListDto))]
[JsonSerializable(typeof(ApplicationsDto))]
[JsonSerializable(typeof(IEnumerable<EventDto>))]
[JsonSerializable(typeof(IEnumerable<CorrectionDto>))]
[JsonSerializable(typeof(IEnumerable<EventSummaryDto>))]
[JsonSerializable(typeof(IEnumerable<AuditEntryDto>))]
[JsonSerializable(typeof(IEnumerable<OperatorEventDto>))]
[JsonSerializable(typeof(AlertsDto))]
[JsonSerializable(typeof(ChecksDto))]
[JsonSerializable(typeof(IEnumerable<CheckTimelineDto>))]
[JsonSerializable(typeof(PushUrlDto))]
[JsonSerializable(typeof(IEnumerable<LocationResultDto>))]
[JsonSerializable(typeof(LatencyDto))]
[JsonSerializable(typeof(IEnumerable<IncidentDto>))]
[JsonSerializable(typeof(StatusPageDto))]
[JsonSerializable(typeof(IEnumerable<StatusPageSummaryDto>))]
[JsonSerializable(typeof(ComponentPreviewDto))]
[JsonSerializable(typeof(CurrentUserDto))]
[JsonSerializable(typeof(IEnumerable<SessionDto>))]
[JsonSerializable(typeof(PasswordRequest))]
[JsonSerializable(typeof(InvitationRequest))]
[JsonSerializable(typeof(PasswordResetRequest))]
[JsonSerializable(typeof(InvitationDto))]
[JsonSerializable(typeof(AccountDto))]
[JsonSerializable(typeof(JoinTokenInfoDto))]
[JsonSerializable(typeof(CertificateInfoDto))]
[JsonSerializable(typeof(MaintenanceWindowDto))]
[JsonSerializable(typeof(OutputStatusDto))]
[JsonSerializable(typeof(IEnumerable<ReceiverTypeDto>))]
[JsonSerializable(typeof(IEnumerable<EntryTypeDto>))]
[JsonSerializable(typeof(IEnumerable<ReceiverStatusDto>))]
[JsonSerializable(typeof(CommandResultDto))]
[JsonSerializable(typeof(IEnumerable<SeedStatusDto>))]
[JsonSerializable(typeof(IEnumerable<ClusterMemberDto>))]
[JsonSerializable(typeof(IEnumerable<OnCallShiftDto>))]
[JsonSerializable(typeof(ErrorDto))]
[JsonSerializable(typeof(IEnumerable<ConfigKindDto>))]
[JsonSerializable(typeof(ImportedEntryDto))]
[JsonSerializable(typeof(ImportRequest))]
[JsonSerializable(typeof(ImportReportDto))]
[JsonSerializable(typeof(WallDto))]
[JsonSerializable(typeof(WallLinkDto))]
[JsonSerializable(typeof(IEnumerable<ConfigItemDto>))]
[JsonSerializable(typeof(ConfigResultDto))]
[JsonSerializable(typeof(ConfigApplyResultDto))]
[JsonSerializable(typeof(ChangeChecksRequest))]
[JsonSerializable(typeof(ChangedChecksDto))]
[JsonSerializable(typeof(EmptyRequest))]
[JsonSerializable(typeof(ReasonRequest))]
[JsonSerializable(typeof(DurationRequest))]
[JsonSerializable(typeof(MuteRequest))]
[JsonSerializable(typeof(IEnumerable<AlertDto>))]
[JsonSerializable(typeof(MaintenanceRequest))]
[JsonSerializable(typeof(IEnumerable<MaintenanceDto>))]
[JsonSerializable(typeof(JobRequest))]
[JsonSerializable(typeof(MarkRequest))]
[JsonSerializable(typeof(IEnumerable<NodeEventDto>))]
[JsonSerializable(typeof(JoinTokenListDto))]
[JsonSerializable(typeof(JoinTokenRequest))]
[JsonSerializable(typeof(JoinTokenDto))]
[JsonSerializable(typeof(ActionsDto))]
[JsonSerializable(typeof(LogResultsDto))]
[JsonSerializable(typeof(OutputDto))]
[JsonSerializable(typeof(RunActionRequest))]
[JsonSerializable(typeof(RolloutDto))]
[JsonSerializable(typeof(PlanRolloutRequest))]
[JsonSerializable(typeof(StartRolloutRequest))]
[JsonSerializable(typeof(LabelNodesRequest))]
[JsonSerializable(typeof(RenameNodeRequest))]
[JsonSerializable(typeof(NodeRenamedDto))]
[JsonSerializable(typeof(UnconfirmedNodeDto))]
[JsonSerializable(typeof(RetireNodesRequest))]
[JsonSerializable(typeof(RetiredNodesDto))]
[JsonSerializable(typeof(TextRequest))]
[JsonSerializable(typeof(IncidentRequest))]
internal sealed partial class ReportJsonContext : JsonSerializerContext;

/// <summary>Writes timestamps in ISO 8601 format, in UTC and with millisecond precision.</summary>
internal sealed class UtcTimestampConverter : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options)
    {
        Span<byte> text = stackalloc byte[24];
        value.UtcDateTime.TryFormat(text, out var length, "yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        writer.WriteStringValue(text[..length]);
    }
}
