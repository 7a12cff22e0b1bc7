using System.Collections.Frozen;
using System.Runtime.Serialization;
using Google.Protobuf;

namespace ClusterMonitor.Messages;

/// <summary>
/// Serializes all messages that are sent over the network or persisted, using a short manifest for each protobuf type. Manifests must never
/// be reused. A manifest that is no longer written stays in <see cref="Parsers"/>, and moves to <see cref="Retired"/> once no stored data
/// can contain it.
/// </summary>
public sealed class MonitorSerializer : SerializerWithStringManifest
{
    /// <summary>The serializer ID. It is stored in every row and frame and must never change.</summary>
    public const int SerializerIdentifier = 4053;

    // Parsers are created on first use, because each one loads the codecs of all fields of its message.
    private static readonly (string Manifest, Type Type, Func<MessageParser> Parser)[] Registry =
    [
        // Messages between agents and seeds
        ("a1", typeof(NodeHello), () => NodeHello.Parser),
        ("a2", typeof(HelloAccepted), () => HelloAccepted.Parser),
        ("a3", typeof(HelloRefused), () => HelloRefused.Parser),
        ("a4", typeof(HelloRequest), () => HelloRequest.Parser),
        ("a5", typeof(SchemaAnnounced), () => SchemaAnnounced.Parser),
        ("a6", typeof(LiveSample), () => LiveSample.Parser),
        ("a7", typeof(BlockOffered), () => BlockOffered.Parser),
        ("a8", typeof(BlockAcked), () => BlockAcked.Parser),
        ("a9", typeof(BlocksAbandoned), () => BlocksAbandoned.Parser),
        ("a30", typeof(WatchProcesses), () => WatchProcesses.Parser),
        ("a31", typeof(KnownSeeds), () => KnownSeeds.Parser),
        ("a32", typeof(ScrapeAssignment), () => ScrapeAssignment.Parser),
        ("a40", typeof(ChecksAssigned), () => ChecksAssigned.Parser),
        ("a41", typeof(CheckResults), () => CheckResults.Parser),
        ("a50", typeof(ProcessesRequest), () => ProcessesRequest.Parser),
        ("a51", typeof(ProcessesResponse), () => ProcessesResponse.Parser),
        ("a52", typeof(WorkloadsRequest), () => WorkloadsRequest.Parser),
        ("a53", typeof(WorkloadsResponse), () => WorkloadsResponse.Parser),
        ("a70", typeof(HostEventsRequest), () => HostEventsRequest.Parser),
        ("a71", typeof(HostEventsResponse), () => HostEventsResponse.Parser),
        ("a54", typeof(JobRunRequest), () => JobRunRequest.Parser),
        ("a55", typeof(JobRunResponse), () => JobRunResponse.Parser),
        ("a60", typeof(AgentActionRequest), () => AgentActionRequest.Parser),
        ("a61", typeof(AgentActionResponse), () => AgentActionResponse.Parser),

        // Messages between seeds
        ("s1", typeof(SeedHello), () => SeedHello.Parser),
        ("s2", typeof(NodeObservationsUpdate), () => NodeObservationsUpdate.Parser),
        ("s3", typeof(OperatorCommandsUpdate), () => OperatorCommandsUpdate.Parser),
        ("s4", typeof(CertificatesUpdate), () => CertificatesUpdate.Parser),
        ("s5", typeof(AlertsUpdate), () => AlertsUpdate.Parser),
        ("s40", typeof(ConfigEntriesChanged), () => ConfigEntriesChanged.Parser),
        ("s41", typeof(ConfigSyncRequest), () => ConfigSyncRequest.Parser),
        ("s42", typeof(ConfigSyncResponse), () => ConfigSyncResponse.Parser),
        ("s43", typeof(SeedStatusRequest), () => SeedStatusRequest.Parser),
        ("s44", typeof(SeedStatusResponse), () => SeedStatusResponse.Parser),
        ("d175", typeof(SeedListQuery), () => SeedListQuery.Parser),
        ("d176", typeof(SeedList), () => SeedList.Parser),

        // Messages between seeds that share a database
        ("s20", typeof(NodeCommand), () => NodeCommand.Parser),
        ("s21", typeof(NodeUpdate), () => NodeUpdate.Parser),
        ("s22", typeof(SeedReport), () => SeedReport.Parser),
        ("s23", typeof(SingletonStatus), () => SingletonStatus.Parser),
        ("s24", typeof(AgentUpdate), () => AgentUpdate.Parser),
        ("s25", typeof(RefusedPeer), () => RefusedPeer.Parser),
        ("s26", typeof(StoreRequest), () => StoreRequest.Parser),
        ("s27", typeof(StoreResponse), () => StoreResponse.Parser),
        ("s28", typeof(SampleBatch), () => SampleBatch.Parser),
        ("s29", typeof(StreamLost), () => StreamLost.Parser),
        ("s30", typeof(InstantRequest), () => InstantRequest.Parser),
        ("s31", typeof(InstantResponse), () => InstantResponse.Parser),

        // Journal events and snapshots
        ("j1", typeof(StateChanged), () => StateChanged.Parser),
        ("j2", typeof(NodeRegistered), () => NodeRegistered.Parser),
        ("j3", typeof(AdmissionRejected), () => AdmissionRejected.Parser),
        ("j4", typeof(SeedLivenessMarker), () => SeedLivenessMarker.Parser),
        ("j5", typeof(MaintenanceSet), () => MaintenanceSet.Parser),
        ("j6", typeof(NodeForgotten), () => NodeForgotten.Parser),
        ("j7", typeof(MembershipSnapshot), () => MembershipSnapshot.Parser),
        ("j8", typeof(BlockStored), () => BlockStored.Parser),
        ("j9", typeof(SchemaStored), () => SchemaStored.Parser),
        ("j10", typeof(NodeSnapshot), () => NodeSnapshot.Parser),
        ("j40", typeof(NotificationQueued), () => NotificationQueued.Parser),
        ("j41", typeof(NotificationSettled), () => NotificationSettled.Parser),
        ("j42", typeof(NotificationsSnapshot), () => NotificationsSnapshot.Parser),

        // Messages between dashboards and seeds
        ("d1", typeof(DashboardHello), () => DashboardHello.Parser),
        ("d2", typeof(DashboardWelcome), () => DashboardWelcome.Parser),
        ("d3", typeof(FleetPull), () => FleetPull.Parser),
        ("d4", typeof(FleetFrame), () => FleetFrame.Parser),
        ("d5", typeof(NodeQuery), () => NodeQuery.Parser),
        ("d6", typeof(NodeDetail), () => NodeDetail.Parser),
        ("d7", typeof(HistoryQuery), () => HistoryQuery.Parser),
        ("d8", typeof(HistoryResponse), () => HistoryResponse.Parser),
        ("d9", typeof(EventsQuery), () => EventsQuery.Parser),
        ("d10", typeof(EventsResponse), () => EventsResponse.Parser),
        ("d11", typeof(QueryRefused), () => QueryRefused.Parser),
        ("d12", typeof(SetMaintenance), () => SetMaintenance.Parser),
        ("d13", typeof(ForgetNode), () => ForgetNode.Parser),
        ("d14", typeof(CommandSucceeded), () => CommandSucceeded.Parser),
        ("d460", typeof(RemoveNodes), () => RemoveNodes.Parser),
        ("d461", typeof(ListRetiredNodes), () => ListRetiredNodes.Parser),
        ("d462", typeof(RetiredNodeList), () => RetiredNodeList.Parser),

        // Alert queries and commands
        ("d30", typeof(AlertsPull), () => AlertsPull.Parser),
        ("d31", typeof(AlertsFrame), () => AlertsFrame.Parser),
        ("d32", typeof(AlertsQuery), () => AlertsQuery.Parser),
        ("d33", typeof(AlertsResponse), () => AlertsResponse.Parser),
        ("d34", typeof(AckAlert), () => AckAlert.Parser),
        ("d35", typeof(SetMute), () => SetMute.Parser),
        ("d36", typeof(EndMute), () => EndMute.Parser),

        // History queries
        ("d50", typeof(FleetAtQuery), () => FleetAtQuery.Parser),
        ("d51", typeof(FleetAt), () => FleetAt.Parser),
        ("d52", typeof(TopQuery), () => TopQuery.Parser),
        ("d53", typeof(TopResponse), () => TopResponse.Parser),
        ("d54", typeof(HistoryOpen), () => HistoryOpen.Parser),
        ("d55", typeof(HistoryNext), () => HistoryNext.Parser),
        ("d56", typeof(HistoryStop), () => HistoryStop.Parser),
        ("d57", typeof(HistoryPart), () => HistoryPart.Parser),
        ("d58", typeof(ReplayQuery), () => ReplayQuery.Parser),
        ("d59", typeof(ReplayResponse), () => ReplayResponse.Parser),

        // Process and workload queries
        ("d80", typeof(ProcessesQuery), () => ProcessesQuery.Parser),
        ("d81", typeof(ProcessList), () => ProcessList.Parser),
        ("d82", typeof(WorkloadsQuery), () => WorkloadsQuery.Parser),
        ("d83", typeof(WorkloadList), () => WorkloadList.Parser),
        ("d84", typeof(ReportJob), () => ReportJob.Parser),
        ("d580", typeof(FleetProcessesQuery), () => FleetProcessesQuery.Parser),
        ("d581", typeof(FleetProcessList), () => FleetProcessList.Parser),

        // Node action requests and their journal event
        ("d320", typeof(LogSearch), () => LogSearch.Parser),
        ("d321", typeof(LogPoll), () => LogPoll.Parser),
        ("d322", typeof(LogResults), () => LogResults.Parser),
        ("d120", typeof(ActionsQuery), () => ActionsQuery.Parser),
        ("d121", typeof(AllowedActions), () => AllowedActions.Parser),
        ("d122", typeof(RunAction), () => RunAction.Parser),
        ("d123", typeof(ActionNext), () => ActionNext.Parser),
        ("d124", typeof(ActionStop), () => ActionStop.Parser),
        ("d125", typeof(ActionOutput), () => ActionOutput.Parser),
        ("j60", typeof(ActionRecord), () => ActionRecord.Parser),

        // Configuration commands
        ("d92", typeof(TestReceiver), () => TestReceiver.Parser),
        ("d93", typeof(CreateJoinToken), () => CreateJoinToken.Parser),
        ("d94", typeof(SaveMaintenance), () => SaveMaintenance.Parser),
        ("d95", typeof(MaintenanceQuery), () => MaintenanceQuery.Parser),
        ("d96", typeof(PlannedMaintenances), () => PlannedMaintenances.Parser),
        ("d190", typeof(ListReceiverTypes), () => ListReceiverTypes.Parser),
        ("d191", typeof(ReceiverTypeList), () => ReceiverTypeList.Parser),
        ("d230", typeof(ReceiverStatusQuery), () => ReceiverStatusQuery.Parser),
        ("d231", typeof(ReceiverStatusList), () => ReceiverStatusList.Parser),
        ("d240", typeof(RuleStatusQuery), () => RuleStatusQuery.Parser),
        ("d241", typeof(RuleStatusList), () => RuleStatusList.Parser),
        ("d242", typeof(ScrapeStatusQuery), () => ScrapeStatusQuery.Parser),
        ("d243", typeof(ScrapeStatusList), () => ScrapeStatusList.Parser),
        ("d260", typeof(ImportConfig), () => ImportConfig.Parser),
        ("d261", typeof(ImportReport), () => ImportReport.Parser),
        ("d262", typeof(KumaDatabasePart), () => KumaDatabasePart.Parser),
        ("d263", typeof(KumaDatabaseReceipt), () => KumaDatabaseReceipt.Parser),
        ("d150", typeof(ListConfigKinds), () => ListConfigKinds.Parser),
        ("d151", typeof(ConfigKindList), () => ConfigKindList.Parser),
        ("d152", typeof(ListConfig), () => ListConfig.Parser),
        ("d153", typeof(ConfigList), () => ConfigList.Parser),
        ("d154", typeof(GetConfig), () => GetConfig.Parser),
        ("d155", typeof(ConfigItem), () => ConfigItem.Parser),
        ("d156", typeof(PutConfig), () => PutConfig.Parser),
        ("d157", typeof(DeleteConfig), () => DeleteConfig.Parser),
        ("d158", typeof(ConfigResult), () => ConfigResult.Parser),
        ("d159", typeof(ExportConfig), () => ExportConfig.Parser),
        ("d160", typeof(ConfigExport), () => ConfigExport.Parser),
        ("d560", typeof(ApplyConfig), () => ApplyConfig.Parser),
        ("d561", typeof(ConfigApplyResult), () => ConfigApplyResult.Parser),
        ("d562", typeof(ChangeChecks), () => ChangeChecks.Parser),
        ("d165", typeof(ListIncidents), () => ListIncidents.Parser),
        ("d166", typeof(OpenIncident), () => OpenIncident.Parser),
        ("d167", typeof(UpdateIncident), () => UpdateIncident.Parser),
        ("d168", typeof(IncidentList), () => IncidentList.Parser),

        // PromQL queries
        ("d340", typeof(PromQLRequest), () => PromQLRequest.Parser),
        ("d341", typeof(PromQLResult), () => PromQLResult.Parser),
        ("d342", typeof(PromQLResultPart), () => PromQLResultPart.Parser),
        ("d343", typeof(PromQLNextPart), () => PromQLNextPart.Parser),
        ("d344", typeof(CancelQueries), () => CancelQueries.Parser),

        // Boards
        ("d350", typeof(BoardQuery), () => BoardQuery.Parser),
        ("d351", typeof(BoardFrame), () => BoardFrame.Parser),

        // Actions and labels on several nodes
        ("d410", typeof(RolloutRequest), () => RolloutRequest.Parser),
        ("d411", typeof(Rollout), () => Rollout.Parser),
        ("d412", typeof(LabelNodes), () => LabelNodes.Parser),

        // Node names and seed addresses
        ("d470", typeof(RenameNode), () => RenameNode.Parser),
        ("d471", typeof(AnnounceAddress), () => AnnounceAddress.Parser),
        ("d472", typeof(AddressAnnouncement), () => AddressAnnouncement.Parser),
        ("d473", typeof(DiskUsageQuery), () => DiskUsageQuery.Parser),
        ("d474", typeof(DiskUsage), () => DiskUsage.Parser),

        // Check queries and the check snapshot
        ("d60", typeof(ChecksPull), () => ChecksPull.Parser),
        ("d61", typeof(ChecksFrame), () => ChecksFrame.Parser),
        ("d62", typeof(TestCheck), () => TestCheck.Parser),
        ("d63", typeof(CheckTestResult), () => CheckTestResult.Parser),
        ("d64", typeof(MeshPull), () => MeshPull.Parser),
        ("d65", typeof(MeshFrame), () => MeshFrame.Parser),
        ("d440", typeof(TestCheckDraft), () => TestCheckDraft.Parser),
        ("d441", typeof(MutesQuery), () => MutesQuery.Parser),
        ("d442", typeof(MuteList), () => MuteList.Parser),
        ("d380", typeof(PushUrlQuery), () => PushUrlQuery.Parser),
        ("d381", typeof(PushUrl), () => PushUrl.Parser),
        ("d215", typeof(CheckTimelinesQuery), () => CheckTimelinesQuery.Parser),
        ("d216", typeof(CheckTimelines), () => CheckTimelines.Parser),
        ("d217", typeof(ApplicationSeriesQuery), () => ApplicationSeriesQuery.Parser),
        ("d218", typeof(ApplicationSeriesPage), () => ApplicationSeriesPage.Parser),
        ("j50", typeof(ChecksSnapshot), () => ChecksSnapshot.Parser),
        ("j51", typeof(UsedPortsChanged), () => UsedPortsChanged.Parser),

        // Alert journal events and snapshots
        ("j30", typeof(AlertFired), () => AlertFired.Parser),
        ("j31", typeof(AlertChanged), () => AlertChanged.Parser),
        ("j32", typeof(AlertAcknowledged), () => AlertAcknowledged.Parser),
        ("j33", typeof(MuteChanged), () => MuteChanged.Parser),
        ("j34", typeof(NotificationPlanned), () => NotificationPlanned.Parser),
        ("j35", typeof(NotificationCompleted), () => NotificationCompleted.Parser),
        ("j36", typeof(AlertsGrouped), () => AlertsGrouped.Parser),
        ("j37", typeof(AlertsSnapshot), () => AlertsSnapshot.Parser),

        // Report queries and related journal events
        ("d170", typeof(ScopeQuery), () => ScopeQuery.Parser),
        ("d171", typeof(ResolvedScope), () => ResolvedScope.Parser),
        ("d315", typeof(ChangesQuery), () => ChangesQuery.Parser),
        ("d316", typeof(NodeChanges), () => NodeChanges.Parser),
        ("d317", typeof(HostEvents), () => HostEvents.Parser),
        ("d520", typeof(NodeEventsQuery), () => NodeEventsQuery.Parser),
        ("d521", typeof(NodeEventList), () => NodeEventList.Parser),
        ("d522", typeof(AddMark), () => AddMark.Parser),
        ("d110", typeof(ReportQuery), () => ReportQuery.Parser),
        ("d111", typeof(ReportResponse), () => ReportResponse.Parser),
        ("d112", typeof(ComponentsQuery), () => ComponentsQuery.Parser),
        ("d113", typeof(ComponentHistories), () => ComponentHistories.Parser),
        ("d130", typeof(AuditQuery), () => AuditQuery.Parser),
        ("d131", typeof(AuditPage), () => AuditPage.Parser),
        ("d132", typeof(AuditPull), () => AuditPull.Parser),
        ("d133", typeof(AuditBatch), () => AuditBatch.Parser),
        ("j38", typeof(ReportsSent), () => ReportsSent.Parser),
        ("j39", typeof(NotificationDeferred), () => NotificationDeferred.Parser),

        // Access management, outputs and rendered reports
        ("d300", typeof(ListJoinTokens), () => ListJoinTokens.Parser),
        ("d301", typeof(JoinTokenList), () => JoinTokenList.Parser),
        ("d302", typeof(RevokeJoinToken), () => RevokeJoinToken.Parser),
        ("d303", typeof(ListCertificates), () => ListCertificates.Parser),
        ("d304", typeof(CertificateList), () => CertificateList.Parser),
        ("d305", typeof(RevokeCertificate), () => RevokeCertificate.Parser),
        ("d306", typeof(InviteUser), () => InviteUser.Parser),
        ("d307", typeof(SignInLink), () => SignInLink.Parser),
        ("d308", typeof(ListOutputs), () => ListOutputs.Parser),
        ("d309", typeof(OutputList), () => OutputList.Parser),
        ("d310", typeof(RenderReport), () => RenderReport.Parser),
        ("d311", typeof(ReportOutput), () => ReportOutput.Parser),

        // Certificate renewal
        ("e1", typeof(CertificateRenewalRequest), () => CertificateRenewalRequest.Parser),
        ("e2", typeof(CertificateIssued), () => CertificateIssued.Parser),
    ];

    private static readonly FrozenDictionary<Type, string> Manifests =
        Registry.ToFrozenDictionary(r => r.Type, r => r.Manifest);

    private static readonly FrozenDictionary<string, Func<MessageParser>> Parsers =
        Registry.ToFrozenDictionary(r => r.Manifest, r => r.Parser, StringComparer.Ordinal);

    /// <summary>Initializes the serializer for the given actor system.</summary>
    public MonitorSerializer(ExtendedActorSystem system)
        : base(system)
    {
    }

    /// <summary>Gets the setup that registers the serializer with an actor system.</summary>
    public static SerializationSetup Setup { get; } = SerializationSetup.Create(system =>
    [
        SerializerDetails.Create("monitor", new MonitorSerializer(system), [.. Manifests.Keys]),
        SerializerDetails.Create("reject", new RejectSerializer(system), [typeof(object)]),
    ]);

    /// <summary>Gets all message types that can be sent to another process or persisted.</summary>
    public static IEnumerable<Type> Types => Manifests.Keys;

    /// <summary>Gets the manifests of removed message types, which must not be reused.</summary>
    public static IReadOnlyList<string> Retired { get; } = ["d90", "d91"];

    /// <inheritdoc/>
    public override int Identifier => SerializerIdentifier;

    /// <inheritdoc/>
    public override string Manifest(object o) => ManifestOf(o.GetType());

    /// <summary>Returns the manifest that identifies a message type in frames and database rows.</summary>
    /// <exception cref="SerializationException">The type is not registered.</exception>
    public static string ManifestOf(Type type) =>
        Manifests.TryGetValue(type, out var manifest)
            ? manifest
            : throw new SerializationException($"type {type} is not registered in {nameof(MonitorSerializer)}");

    /// <summary>Returns the parser for a manifest.</summary>
    /// <exception cref="SerializationException">The manifest is unknown.</exception>
    public static MessageParser ParserOf(string manifest) =>
        Parsers.TryGetValue(manifest, out var parser)
            ? parser()
            : throw new SerializationException($"unknown manifest '{manifest}'; the data may have been written by a newer version");

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) =>
        obj is IMessage message
            ? message.ToByteArray()
            : throw new SerializationException($"{obj.GetType()} is not a protobuf message");

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        const int MaxParsedSchemaBytes = 128 * 1024;
        try
        {
            // Data format 3 has up to 512 full schemas per node, and parsing takes ten times their size. Recovery inflates one at a time.
            var parser = ParserOf(manifest);
            if (bytes.Length > MaxParsedSchemaBytes && (parser == SchemaStored.Parser || parser == NodeSnapshot.Parser))
            {
                bytes = Metrics.CompressedSchema.DeflateSchemaFields(bytes);
            }

            return parser.ParseFrom(bytes.AsSpan());
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidDataException)
        {
            throw new SerializationException($"malformed payload for manifest '{manifest}': {e.Message}", e);
        }
    }
}
