package command

// helpTexts are those of the commands that people run, by their paths.
var helpTexts = map[string]struct{ long, example string }{
	"preflight": {
		`Compares what the values need with what the cluster has: nodes, storage, add-ons and your permissions. It
changes nothing, and can print values that fit the cluster.`,
		`  kubectl shepherd preflight -f values/values-recommended.yaml`,
	},
	"status": {
		`Asks every server and Kubernetes, and shows the peers, their replicas, and what tend does next or why it
waits. It changes nothing. Begin here when something is wrong.`,
		`  kubectl shepherd status
  kubectl shepherd status --output json`,
	},
	"plan": {
		`Shows the transfers that another number of pods would cause, and what would block them. It changes nothing.`,
		`  kubectl shepherd plan --replicas 5`,
	},
	"check": {
		`Fails unless the peers form one working cluster. With --upgrade, it checks only whether the servers can be
upgraded now, and with --features, only what shepherd can do with their version.`,
		`  kubectl shepherd check --replicas 3
  kubectl shepherd check --upgrade v1.21.0`,
	},
	"compare": {
		`Reads every point of every replica, and lists the points that differ. Clients can write meanwhile. It changes
nothing, and exits with 1 if replicas differ.`,
		`  kubectl shepherd compare docs`,
	},
	"audit": {
		`Searches the audit logs of all peers, and prints the matching requests in one list. It needs audit.enabled.`,
		`  kubectl shepherd audit --collection docs --since 1d
  kubectl shepherd audit --denied`,
	},
	"telemetry": {
		`Prints what each server reports about itself and its collections, as JSON. Nothing is sent anywhere else.`,
		`  kubectl shepherd telemetry > telemetry.json`,
	},
	"bundle": {
		`Collects the objects, Events, logs, status and telemetry of a release in a zip archive for a bug report. It
uses your kubeconfig and leaves out keys. Read the archive before you share it.`,
		`  kubectl shepherd bundle report.zip`,
	},
	"scale": {
		`Drains the pods that are to leave while they run, and then lowers the number of pods, so no grace period
limits the drain. tend continues if you interrupt the command. Put the new number into your values afterwards.
Under a HorizontalPodAutoscaler it refuses: change autoscaling.minReplicas and maxReplicas instead.`,
		`  kubectl shepherd scale 3
  kubectl shepherd scale --cancel`,
	},
	"replace": {
		`Moves the replicas off a pod, deletes its claims, and lets it join as a new peer on new volumes. It needs
recovery.deleteClaims, and asks before it begins.`,
		`  kubectl shepherd replace q-qdrant-1`,
	},
	"certificates": {
		`Shows the certificate that each server uses, when it expires, and what a pending renewal waits for.`,
		`  kubectl shepherd certificates`,
	},
	"certificates rotate": {
		`Issues a new server certificate from shepherd's CA. With --authority it replaces the CA too, and clients must
load the new one within a week. After a stolen key, use --now.`,
		`  kubectl shepherd certificates rotate
  kubectl shepherd certificates rotate --authority`,
	},
	"await-optimizers": {
		`Waits until the optimizers of a collection have finished, for example after a load. It asks every replica, whereas
the status green speaks for one of each shard. It exits with 1 unless all peers answer, and each replica is Active,
has no queued writes, and is green, grey or without optimizers. A change of a collection need not wait for that.`,
		`  kubectl shepherd await-optimizers docs`,
	},
	"create-index": {
		`A filter on a field without an index can miss most hits. This checks the room on the servers and the type of all
values, says what can match differently with the index, and asks. It then creates the index, waits until the graphs
are rebuilt, and prints the recall before and after. For a declared collection, it prints the values instead.`,
		`  kubectl shepherd create-index docs --field=team --type=keyword`,
	},
	"accept-index": {
		`Earlier versions of tend added indexes unasked, and status warns of each. This records in the collection's metadata
that you keep one.`,
		`  kubectl shepherd accept-index docs --field=team`,
	},
	"rebuild-graphs": {
		`A graph has links only for the payload indexes that are older than it, and filters on others miss hits. This changes
full_scan_threshold by one, so that the servers build all graphs again while they serve reads and writes. It first
waits until all replicas are Active, have built their indexes, and have finished an earlier rebuild.`,
		`  kubectl shepherd rebuild-graphs docs`,
	},
	"limit-fan-out": {
		`Sets read_fan_out_factor to 0 and read_fan_out_delay_ms to 2000. Qdrant cannot unset them.`,
		`  kubectl shepherd limit-fan-out docs`,
	},
	"apply": {
		`Creates the collections, indexes and aliases of a values file, and updates the settings that can change. It
deletes no collection. In a release, tend does this by itself.`,
		`  shepherd apply --url http://localhost:6333 --file values.yaml --plan`,
	},
	"token": {
		`Prints the token of an application, signed with the API key. During a key rotation, --wait returns once the
Secrets of all tokens have the new key.`,
		`  shepherd token shop --file values.yaml`,
	},
	"removed-tokens": {
		`An upgrade that reuses the values of a release keeps a token or a right that you only delete from your file. This
reads the output of helm get values -o yaml from standard input, and prints a flag for each that the files lack.`,
		`  kubectl shepherd removed-tokens -f my-values.yaml < release-values.yaml`,
	},
	"expire": {
		`Deletes the points that are older than the retention of their collection. It refuses to delete more than the
allowed share at once. In a release, tend does this by itself.`,
		`  kubectl shepherd expire --collection chats --plan`,
	},
	"erase": {
		`Deletes every point whose payload matches, and checks that no replica has one left. This cannot be undone.
Backups still have the points, so keep the record, and replay it after each restore.
It fails while a peer keeps one of Qdrant's own snapshots that may have them, and prints the commands that delete it.`,
		`  kubectl shepherd erase --collection chats --where user=ada --plan
  kubectl shepherd erase --collection chats --where user=ada --record - >> erasures.jsonl`,
	},
	"repair": {
		`Saves all versions of the points that differ, and then overwrites the other replicas with the one that you
choose. What only they had remains in the saved file alone. Run compare first.`,
		`  kubectl shepherd repair docs/0 --from q-qdrant-1 --save - > differing.jsonl`,
	},
	"accept-loss": {
		`Gives up shards whose last replica is gone, so that their collections take requests again. The shards start
without their points, which only a restore brings back. It asks before it begins.`,
		`  kubectl shepherd accept-loss docs/2`,
	},
	"clear-lone-writes": {
		`Ends the alert ShepherdLoneWrites, after you have made the points of those times equal to their source. It
changes no data, and a span that has ended after --until stays.`,
		`  kubectl shepherd clear-lone-writes
  kubectl shepherd clear-lone-writes --until 2027-01-04T12:00:35Z`,
	},
	"clear-undone-writes": {
		`Ends the note OptimizationCancelled, which an earlier version has recorded, after you have restarted the pods and
repeated the deletes of those times. It changes no data, and a span that has ended after --until stays.`,
		`  kubectl shepherd clear-undone-writes
  kubectl shepherd clear-undone-writes --until 2027-01-04T12:00:35Z`,
	},
	"recover-majority": {
		`Makes one surviving peer the only voter, so that the cluster can be rebuilt around it. Use it only if the
volumes of most peers are lost for good. It asks before it begins.`,
		`  kubectl shepherd recover-majority q-qdrant-0`,
	},
	"skip-entry": {
		`Shows the committed entry of the consensus that the servers do not get past, and asks before it lets them skip it.
It skips only the creation of a collection, or a transfer, whose own values show that it can never apply. The servers
restart for each entry. It also works while they do not start, and continues after an interruption.`,
		`  kubectl shepherd skip-entry`,
	},
	"standby": {
		`A standby is a read-only copy of a cluster in another region. Without a sub-command, this shows how old that
copy is.`,
		`  kubectl shepherd standby`,
	},
	"standby status": {
		`Shows how old the copy of each collection is, which is what a failover would lose now.`,
		`  kubectl shepherd standby status`,
	},
	"standby promote": {
		`Copies the last writes of a primary that no longer takes any, and stops following it. With --force it does
without the primary, loses the writes since the last copy, and makes the primary refuse writes when it notices.
Set standby.role=standby on the primary first, and standby.role=primary here afterwards.`,
		`  kubectl shepherd standby promote`,
	},
	"standby rejoin": {
		`Makes a former primary follow the other region. It lists what only this cluster has, and discards that only
with --yes.`,
		`  kubectl shepherd standby rejoin
  kubectl shepherd standby rejoin --yes`,
	},
	"standby reclaim": {
		`Gives a primary a higher term than the other region, which was promoted by mistake. This cluster then takes
writes again, and the other one refuses them. It changes nothing without --yes.`,
		`  kubectl shepherd standby reclaim --yes`,
	},
	"backup": {
		`Copies one replica of each shard to the object store, with the settings, indexes and aliases of its
collection. Clients can write meanwhile. The next run continues an interrupted one.`,
		`  kubectl shepherd backup`,
	},
	"backups": {
		`Lists the backups in the object store, with their age, their size and the result of their verification.`,
		`  kubectl shepherd backups`,
	},
	"restore": {
		`Creates collections from a backup, by default the newest, and checks them. It overwrites no collection, so
restore beside an existing one with --as. The same command continues an interrupted restore.
After an accident, the newest backup may have the damage too: list the backups, and name the last good one.`,
		`  kubectl shepherd restore --dry-run
  kubectl shepherd restore --at 2026-12-24T08:00:00Z --collections docs --as docs-restored`,
	},
	"verify": {
		`Restores a backup into a temporary server, checks its points, and records the result in the object store.`,
		`  kubectl shepherd verify`,
	},
	"prune": {
		`Deletes the backups that the retention no longer keeps. It deletes none while the newest backup is too old, or
has lost too many points.`,
		`  kubectl shepherd prune --dry-run`,
	},
	"volume-snapshots": {
		`A set has a VolumeSnapshot of each peer's data volume. Without a sub-command, this lists the sets.`,
		`  kubectl shepherd volume-snapshots`,
	},
	"volume-snapshots take": {
		`Waits until the cluster is stable, takes a VolumeSnapshot of each data volume, and then deletes the sets that
have expired.`,
		`  kubectl shepherd volume-snapshots take`,
	},
	"volume-snapshots prune": {
		`Deletes the sets that the retention no longer keeps. It deletes none while the newest set is too old, or has
lost too many points.`,
		`  kubectl shepherd volume-snapshots prune --dry-run`,
	},
	"volume-snapshots restore": {
		`Creates claims from a set, by default the newest, on which you then install a release. With --in-place it
replaces the claims of a stopped release, and retains their volumes. It uses your kubeconfig.`,
		`  kubectl shepherd volume-snapshots restore --statefulset q-qdrant --to-release copy --dry-run`,
	},
	"volume-snapshots reclaim": {
		`Releases the volumes that an in-place restore has retained, once all pods are ready. Their data can then be
deleted for good. It uses your kubeconfig.`,
		`  kubectl shepherd volume-snapshots reclaim --statefulset q-qdrant`,
	},
}
